package scan

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
)

// trials implements advise.Trials. It lets the advise stage, which has no client or context, run the admit and restart
// stages again for an edited workload.
type trials struct {
	restart.Simulator
	ctx       context.Context
	evaluator *evaluate.Evaluator
	*budgetCache
	// tried caches TryEdited. A finding, the conclusion about its workload and the comparison of a change all look for
	// the same fix.
	tried map[triedEdit]editResult
}

type triedEdit struct {
	source *admit.Item
	pod    string // serialized
}

type editResult struct {
	phase restart.Phase
	limit nodelimit.Limit
}

// TryEdited predicts whether a workload would run if source, its Pod or template, were replaced with pod. It also
// returns the nodes to which the policy would then limit it.
func (t trials) TryEdited(source *admit.Item, pod *corev1.Pod) (restart.Phase, nodelimit.Limit) {
	serialized, _ := pod.Marshal() // plain data cannot fail
	key := triedEdit{source, string(serialized)}
	result, cached := t.tried[key]
	if cached {
		return result.phase, result.limit
	}

	if edited, satisfiesPolicy := admit.Edited(t.ctx, t.evaluator, t.Admitted, source, pod); satisfiesPolicy {
		result = editResult{t.Simulator.TryEdited(edited.Workload, edited.Source), t.Admitted.LimitOf(edited.Source)}
	} else {
		result = editResult{phase: restart.Pending} // a denied Pod does not run either
	}
	t.tried[key] = result
	return result.phase, result.limit
}

// ReviewEdited implements advise.Reviewer.
func (t trials) ReviewEdited(source *admit.Item, pod *corev1.Pod) *admit.Item {
	edited, _ := admit.Edited(t.ctx, t.evaluator, t.Admitted, source, pod) // zero after a violation
	return edited.Source
}

// FitTogether reports whether the edited workloads would all be admitted, and could restart without competing with
// another workload for nodes.
func (t trials) FitTogether(edits []advise.Edit) bool {
	after := *t.Admitted
	after.Workloads = slices.Clone(after.Workloads)
	for _, edit := range edits {
		edited, satisfiesPolicy := admit.Edited(t.ctx, t.evaluator, t.Admitted, edit.Template, edit.Pod)
		if !satisfiesPolicy {
			return false
		}
		after.Workloads[slices.Index(after.Workloads, edit.Template.Workload)] = edited.Workload
	}

	t.Admitted = &after
	results := restart.Run(t.Simulator)
	return !slices.ContainsFunc(after.Workloads, func(w *admit.Workload) bool {
		restarted := results.OfWorkload(w)
		takesRoomOfAnother := restarted.Threatens != nil
		losesRoomToAnother := restarted.Displaced
		return w.IsEdited && (takesRoomOfAnother || losesRoomToAnother)
	})
}
