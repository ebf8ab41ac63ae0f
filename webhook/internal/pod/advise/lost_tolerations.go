package advise

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
)

// TolerationLoss describes an update of a workload after which its Pods lack a toleration that they had.
type TolerationLoss struct {
	// Before and After include the tolerations that injection and the API server add.
	Before, After []corev1.Toleration
	// Nodes are those that the Pods could use after the update, if no node had a taint.
	Nodes []*corev1.Node
}

// maxComparedTolerations limits the work that a workload's author can cause, which grows with the tolerations, the
// nodes and the claims.
const maxComparedTolerations = 64

// FindTolerationLoss compares the outcomes for a workload's template before and after an update. It returns nil if the
// Pods lose no toleration, or if the taints of the current nodes do not show where they can run.
func FindTolerationLoss(before, after *Outcome) *TolerationLoss {
	d := after.Pod
	if !after.Decision.Admits() || d.Caches.Nodes == nil {
		return nil
	}

	skipsScheduler := d.Pod.Spec.NodeName != ""
	mayGetTolerations := d.RuntimeClass.Unread
	mayGetNodes := slices.ContainsFunc(d.Compiled, (*affinityclass.Class).ScalesFromZero)
	if skipsScheduler || mayGetTolerations || mayGetNodes {
		return nil
	}

	matcher := matcherFor(d)
	loss := &TolerationLoss{Before: matcherFor(before.Pod).tolerations, After: matcher.tolerations}
	isLost := func(old corev1.Toleration) bool {
		return !slices.ContainsFunc(loss.After, func(kept corev1.Toleration) bool { return kept.MatchToleration(&old) })
	}
	isTooLarge := max(len(loss.Before), len(loss.After)) > maxComparedTolerations
	if isTooLarge || !slices.ContainsFunc(loss.Before, isLost) {
		return nil
	}

	for _, node := range d.Caches.Nodes() {
		if matcher.match(node) >= hasTaints {
			loss.Nodes = append(loss.Nodes, node)
		}
	}
	return loss
}
