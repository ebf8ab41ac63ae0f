package drain

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Reasons of a Blocker.
const (
	// ReasonDenied means that admission would reject the replacement of an evicted Pod.
	ReasonDenied = "Denied"
	// ReasonReturns means that the replacement can end up on a drained node.
	ReasonReturns = "Returns"
	// ReasonNotReplaced means that the eviction makes a Job or a workflow fail.
	ReasonNotReplaced = "NotReplaced"
	// ReasonNoPlace means that the replacement fits on no existing node.
	ReasonNoPlace = "NoPlace"
	// ReasonBudget means that a PodDisruptionBudget does not allow the eviction.
	ReasonBudget = "Budget"
)

// Blocker is a Pod that prevents a drain from succeeding.
type Blocker struct {
	Pod     string `json:"pod"`    // namespace/name
	Reason  string `json:"reason"` // Denied, Returns, NotReplaced, NoPlace or Budget
	Message string `json:"message"`
}

// ReplacementBlocker returns why the replacement of an evicted Pod blocks a drain, or nil if it
// does not. returns is true if the replacement can end up on a drained node; see surge.Returns.
func ReplacementBlocker(pod string, replacement *placement.Request, returns bool) *Blocker {
	isDenied := replacement.Admission.Rejected != ""
	switch {
	case isDenied:
		return &Blocker{pod, ReasonDenied, "its replacement would be denied: " + replacement.Admission.Rejected}
	case !returns:
		return nil
	case replacement.NodeName != "":
		return &Blocker{pod, ReasonReturns, "its template sets spec.nodeName, so its replacement runs on " + replacement.NodeName + " despite the cordon; remove the field or scale the workload down"}
	}
	return &Blocker{pod, ReasonReturns, "it tolerates the cordon taint, so it may be scheduled again on a node under maintenance"}
}

// PlaceholderUnreadNote returns the note for a placeholder whose admission could not be evaluated.
func PlaceholderUnreadNote(unread []string) string {
	return "admission may change or deny the placeholder; not read: " + output.JoinShort(unread)
}

// findBlockers returns the blockers that do not depend on capacity or PodDisruptionBudgets.
func findBlockers(simulated *surge.Report, unreplaced []Unreplaced) []Blocker {
	found := []Blocker{}
	for _, pod := range unreplaced {
		if pod.Fails {
			found = append(found, Blocker{pod.Pod, ReasonNotReplaced, pod.Why})
		}
	}

	// Elsewhere has the predicted destination of each evicted Pod.
	for i := range simulated.Elsewhere {
		place := &simulated.Elsewhere[i]
		if blocker := ReplacementBlocker(place.Pod.String(), place.Request, place.Returns); blocker != nil {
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
		if e.Verdict != VerdictNowhere || slices.ContainsFunc(r.Blockers, func(b Blocker) bool { return b.Pod == e.Pod }) {
			continue
		}
		why := cmp.Or(strings.Join(e.Reasons, "; "), "there is no other node")
		r.Blockers = append(r.Blockers, Blocker{Pod: e.Pod, Reason: ReasonNoPlace, Message: "fits on no existing node: " + why})
	}

	for _, budget := range r.Budgets {
		if !budget.Stops { // it only slows the drain
			continue
		}
		for _, pod := range budget.Pods {
			forPod := budget // the message names only this Pod
			forPod.Pods = []string{pod}
			r.Blockers = append(r.Blockers, Blocker{Pod: pod, Reason: ReasonBudget, Message: "PodDisruptionBudget " + budget.Budget + " " + forPod.Describe()})
		}
	}
}
