package maintain

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/maintenance"
)

// This file reports what a plan assumes about taints. A taint stays on a node after its maintenance, unless it is
// transient or --maintenance-taint names it.

// findStayingTaint returns a taint that may keep an evicted Pod off the other nodes of the plan, or nil. The Pod's own
// node has the taint too, so it was added after the Pod started, and may be one that the maintenance removes.
func findStayingTaint(q *maintenance.Question, place *maintenance.Place) *corev1.Taint {
	var own, others []corev1.Taint
	for _, candidate := range q.Nodes {
		if lasting := q.Placeholder.Lasting(candidate.Node.Spec.Taints); candidate.Node.Name == place.From {
			own = lasting
		} else {
			others = append(others, lasting...)
		}
	}

	for _, taint := range own {
		isShared := slices.ContainsFunc(others, func(other corev1.Taint) bool { return other.MatchTaint(&taint) })
		if isShared && !place.Request.Admits([]corev1.Taint{taint}) {
			return &taint
		}
	}
	return nil
}

// stayingTaintNotes returns a note for each taint that stays, and that a Pod without a node does not tolerate.
func stayingTaintNotes(q *maintenance.Question, plan *maintenance.Plan) (notes []string) {
	for i := range plan.Steps {
		for _, place := range plan.Steps[i].Places {
			if isPlaced(&place) {
				continue
			}
			if taint := findStayingTaint(q, &place); taint != nil {
				notes = append(notes, fmt.Sprintf("the taint %s stays on the nodes; if your maintenance removes it, add --maintenance-taint %s", taint.ToString(), taint.Key))
			}
		}
	}
	slices.Sort(notes)
	return slices.Compact(notes)
}

// findRemovedTaints returns the keys from --maintenance-taint that some node of the plan has.
func findRemovedTaints(q *maintenance.Question) (keys []string) {
	for _, candidate := range q.Nodes {
		for _, taint := range candidate.Node.Spec.Taints {
			if slices.Contains(q.Placeholder.Maintenance, taint.Key) && !slices.Contains(keys, taint.Key) {
				keys = append(keys, taint.Key)
			}
		}
	}
	return keys
}

// removedTaintNotes states the assumption behind --maintenance-taint.
func removedTaintNotes(keys []string) (notes []string) {
	for _, key := range keys {
		notes = append(notes, "your maintenance must remove the taint "+key+" from each node, because the plan counts on that")
	}
	return notes
}
