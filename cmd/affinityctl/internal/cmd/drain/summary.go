package drain

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file decides whether a node can be drained. That depends only on where the evicted Pods fit. Each obstacle is a
// cause, and the headline and the exit status follow from the causes. The placeholder is optional, so its faults are only
// notes: see placeholder_notes.go. report_builder.go explains the fields of sim.

// findCauses returns the obstacles that the simulation has met. unread describes the missing input that could block
// the drain.
func (r *Report) findCauses(sim *surge.Report, predictor *disruption.Predictor, unread []string) []output.Cause {
	var ofPlaces []output.Cause
	for _, place := range slices.Concat(sim.Elsewhere, sim.Machines) {
		ofPlaces = append(ofPlaces, placeCauses(sim, predictor, &place)...)
	}

	previews := map[string]*placement.Preview{} // by Pod
	for _, place := range sim.Elsewhere {
		previews[place.Pod.String()] = place.Preview
	}

	// describeLosses reports the Pods that lose their work.
	unreplaced := slices.DeleteFunc(slices.Clone(r.Unreplaced), func(pod disruption.Unreplaced) bool { return pod.LosesWork })

	return slices.Concat(
		output.MapSlice(r.Unmanaged, disruption.UnmanagedCause),
		ofPlaces,
		disruption.PreemptionCauses(previews),
		output.MapSlice(unreplaced, disruption.Unreplaced.Cause),
		output.MapSlice(r.Budgets, disruption.Budget.Cause),
		disruption.UnreadCauses(unread),
	)
}

// isCertain reports whether none of the causes blocks the drain or makes it uncertain.
func isCertain(causes []output.Cause) bool {
	return !slices.ContainsFunc(causes, func(c output.Cause) bool { return c.Severity != output.Harmless })
}

// headline answers whether the drain can go ahead. causes are grouped, with the most severe first.
func (r *Report) headline(causes []output.Cause) string {
	subject := "The drain of " + r.Candidate
	switch {
	case !r.Certain && causes[0].Severity == output.Blocking:
		return disruption.Headline(subject+" is blocked: ", causes)
	case !r.Certain:
		return disruption.Headline(subject+" is uncertain: ", causes)
	case len(r.Elsewhere)+len(r.Machines) == 0:
		return subject + " can go ahead: no Pod needs to move."
	}
	return subject + " can go ahead: " + disruption.CountMovers(len(r.Elsewhere), len(r.Machines)) + ", and there is room."
}
