package disruption

import (
	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// The verdicts on where the replacement of an evicted Pod goes.
const (
	VerdictPlaced      = "Placed"
	VerdictMayBePlaced = "MayBePlaced" // some constraints were not checked, it preempts others, or it may return
	VerdictContended   = "Contended"   // it might fit if the other Pods were placed differently
	VerdictNowhere     = "Nowhere"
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
