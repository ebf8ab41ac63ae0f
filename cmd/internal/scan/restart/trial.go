package restart

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
)

// InjectionTrial returns a function that reports whether more Pods of a workload would find a node if the server gave
// them another injection. The trial bypasses admission, so it can try what the policy forbids now. source is the Pod or
// template from which the new Pods are built.
func (s Simulator) InjectionTrial(source *admit.Item) func(*affinityclass.Injection) bool {
	// An operator's Pods may have several roles. Only those like source get the other injection.
	hasOneTemplate := source.Workload.Template() != nil
	isLikeSource := func(it *admit.Item) bool { return hasOneTemplate || it.Replacement.Request == source.Request }

	rollout := planner{s.Admitted}.planRollout(source.Workload, HasOlderPods, everyPod)
	if len(rollout.steps) == 0 {
		rollout = planIdle(source)
	}
	actual, err := s.simulateAlone(rollout, admit.WithPolicy, placement.WithoutExceeds)
	failsAlone := err == nil && actual.Reasons != nil

	return func(injection *affinityclass.Injection) bool {
		if !failsAlone {
			return false
		}

		verdict := *source.Review.NextVerdict
		verdict.Facts.Injection = injection

		reinjected := new(*source)
		reinjected.Effect = admit.Governed(&verdict)
		reinjected.Review = new(*source.Review)
		reinjected.Review.NextVerdict = &verdict

		// Copy the rollout, and build its new Pods from reinjected.
		changed := *rollout
		changed.steps = slices.Clone(rollout.steps)
		for i := range changed.steps {
			if r := &changed.steps[i]; r.createsPod() && isLikeSource(r.newPod.Source) {
				r.newPod.Source = new(*r.newPod.Source)
				r.newPod.Source.Replacement = reinjected
			}
		}

		result, err := s.simulateAlone(&changed, admit.WithPolicy, placement.WithoutExceeds)
		return err == nil && doesBetter(result, actual)
	}
}
