package decide

import (
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// This file concerns manifests and templates only. A Pod that is being admitted already has the selector and
// tolerations of its RuntimeClass.

// RuntimeClassEffect says how a RuntimeClass that could not be applied affects a verdict.
type RuntimeClassEffect string

// The effects. All but the first two are those of a RuntimeClass that could not be read.
const (
	NoEffect           RuntimeClassEffect = ""
	Rejected           RuntimeClassEffect = "rejected"             // the API server rejects the Pod before any webhook
	MayRemoveViolation RuntimeClassEffect = "may remove violation" // by its nodeSelector
	MayReachReserved   RuntimeClassEffect = "may reach reserved"   // by its tolerations
	MayContradictClass RuntimeClassEffect = "may contradict class" // by its nodeSelector
)

// NeedsWorstCase reports whether RuntimeClass needs its argument worstCase: the decision on the same Pod if it
// tolerated every taint. That is the most that an unread RuntimeClass could add.
func NeedsWorstCase(d *gather.Description, decision *Decision) bool {
	return d.RuntimeClass.Unread && decision.Admits() && !reportsViolation(decision)
}

// RuntimeClass revises a decision for a RuntimeClass that is missing, conflicting or unread. worstCase is set
// if NeedsWorstCase is true. injected says that injection adds something to the Pod.
func RuntimeClass(d *gather.Description, decision Decision, worstCase *Decision, injected bool) Decision {
	if d.RuntimeClass.Missing || d.RuntimeClass.Conflict != nil {
		decision.Kind = verdict.Denied
		decision.Reason = verdict.RuntimeClassRejected
		decision.RuntimeClass = Rejected
		return decision
	}
	if !d.RuntimeClass.Unread {
		return decision
	}

	// The verdict is Unknown if the unread RuntimeClass could turn a denial into an admission, or the reverse.
	couldReverse := false
	switch {
	case reportsViolation(&decision):
		decision.RuntimeClass = MayRemoveViolation
		couldReverse = decision.Kind == verdict.Denied
	case !decision.Admits():
		// No RuntimeClass changes the cause of this denial.
	case worstCase.Kind == verdict.Denied:
		// worstCase is not nil, because the two cases above leave only decisions for which NeedsWorstCase is true.
		decision.RuntimeClass = MayReachReserved
		couldReverse = true
	case injected:
		decision.RuntimeClass = MayContradictClass
	}

	if couldReverse {
		decision.Kind = verdict.Unknown
		decision.Reason = verdict.RuntimeClassUnread
	}
	return decision
}

// reportsViolation reports whether the verdict names something wrong in the Pod's own fields.
func reportsViolation(decision *Decision) bool {
	f := &decision.Finding
	violates := f.Kind == verdict.Denied && len(f.Violations) > 0
	// An unmet binary affinity requirement depends on other Pods, and not on the fields of this one.
	deniedForNeighbours := decision.Unmet != nil && !decision.Unmet.Tolerated
	return violates && decision.Waiver != Exempted && !deniedForNeighbours
}
