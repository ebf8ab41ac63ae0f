package drain

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
)

// findBlockers returns the blockers that do not depend on capacity or PodDisruptionBudgets.
func findBlockers(simulated *surge.Report, unreplaced []disruption.Unreplaced) []disruption.Blocker {
	found := []disruption.Blocker{}
	for _, pod := range unreplaced {
		if pod.Fails {
			found = append(found, disruption.Blocker{Pod: pod.Pod, Reason: disruption.ReasonNotReplaced, Message: pod.Why})
		}
	}

	// Elsewhere has the predicted destination of each evicted Pod.
	for i := range simulated.Elsewhere {
		place := &simulated.Elsewhere[i]
		if blocker := disruption.ReplacementBlocker(place.Pod.String(), place.Request, place.Returns); blocker != nil {
			found = append(found, *blocker)
		}
	}
	return found
}

// addCapacityBlockers adds the Pods that fit on no node, unless they have a blocker that explains it. It
// then adds the Pods whose eviction a PodDisruptionBudget forbids.
func (r *Report) addCapacityBlockers() {
	for i := range r.Elsewhere {
		e := &r.Elsewhere[i]
		if e.Verdict != disruption.VerdictNowhere || slices.ContainsFunc(r.Blockers, func(b disruption.Blocker) bool { return b.Pod == e.Pod }) {
			continue
		}
		why := cmp.Or(strings.Join(e.Reasons, "; "), "there is no other node")
		r.Blockers = append(r.Blockers, disruption.Blocker{Pod: e.Pod, Reason: disruption.ReasonNoPlace, Message: "fits on no existing node: " + why})
	}

	for _, budget := range r.Budgets {
		if !budget.Stops { // it only slows the drain
			continue
		}
		for _, pod := range budget.Pods {
			forPod := budget // the message names only this Pod
			forPod.Pods = []string{pod}
			r.Blockers = append(r.Blockers, disruption.Blocker{Pod: pod, Reason: disruption.ReasonBudget, Message: "PodDisruptionBudget " + budget.Budget + " " + forPod.Describe()})
		}
	}
}
