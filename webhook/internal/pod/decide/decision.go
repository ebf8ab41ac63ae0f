package decide

import (
	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// Finding is what the rules say about a Pod, before an exemption or the mode is applied.
type Finding struct {
	Kind   verdict.Kind // never Warned
	Reason verdict.Reason
	// Action is the action that the classes or the namespace ask for. It is empty if none applies.
	Action v1alpha1.EnforcementAction
	// Violations are in the order of findViolations.
	Violations []Violation
	// Err is the failed read behind the Kind Unknown.
	Err error
}

// hasProvenViolation reports whether the Pod was evaluated, and violates a rule.
func (f *Finding) hasProvenViolation() bool { return f.Kind == verdict.Denied && len(f.Violations) > 0 }

// hasUnreadNode reports whether the Pod is pinned to a node that could not be read. That is the only Unknown
// finding with a violation.
func (f *Finding) hasUnreadNode() bool { return f.Kind == verdict.Unknown && len(f.Violations) > 0 }

// awaitsClass reports whether the Pod belongs to a release whose class is not known yet.
func (f *Finding) awaitsClass() bool { return f.Reason == verdict.ClassAwaited }

// Waiver says why a Pod is admitted although its Finding is Denied or Unknown.
type Waiver string

// The waivers.
const (
	NoWaiver         Waiver = ""
	Exempted         Waiver = "exempted"           // an AffinityExemption covers the Pod
	AuditAction      Waiver = "audit action"       // its classes or its namespace only record violations
	WarnAction       Waiver = "warn action"        // its classes or its namespace only warn of violations
	StillGated       Waiver = "still gated"        // it is evaluated again when its last scheduling gate is removed
	ModeNotEnforced  Waiver = "mode not enforced"  // it could not be evaluated, and the mode is warn or audit
	ClassNotEnforced Waiver = "class not enforced" // its node could not be read, and the classes concerned only warn or audit
	AnyOwner         Waiver = "any owner"          // its owner is unresolved, and no owner could change the verdict
)

// Decision is the verdict on a Pod, and what led to it.
type Decision struct {
	Kind   verdict.Kind
	Reason verdict.Reason
	// Action is the milder of Finding.Action and the namespace's mode.
	Action  v1alpha1.EnforcementAction
	Finding Finding
	Waiver  Waiver
	// Exemption is the exemption that covers the Pod, or nil. It has no effect on a Pod with scheduling gates.
	Exemption *affinityclass.Exemption
	// Unmet is set if the Pod's required binary affinity leaves it no node, or could not be checked.
	Unmet *UnmetRequirement
	// RuntimeClass says how a RuntimeClass that could not be applied affects the verdict.
	RuntimeClass RuntimeClassEffect
}

// Admits reports whether the Pod is admitted.
func (d *Decision) Admits() bool { return d.Kind != verdict.Denied && d.Kind != verdict.Unknown }

// NeedsLiveRead reports whether the decision must be made again if it was made from cached data. That is
// so for a denial, and for a missing owner or an unusable class that only the mode excuses.
func (d *Decision) NeedsLiveRead() bool {
	// A proven violation gets the waiver of its action. So a Denied finding with this waiver is about a missing
	// owner or an unusable class.
	excusedByMode := d.Finding.Kind == verdict.Denied && d.Waiver == ModeNotEnforced
	rejectedForSyntax := d.Kind == verdict.Unknown && d.Finding.hasProvenViolation()
	return d.Kind == verdict.Denied || excusedByMode || rejectedForSyntax
}

// Retry returns the decision on a denied Pod that was mutated under an older policy. It is not Unknown, which the
// handler for reserved nodes would admit.
func Retry() Decision {
	return asDecision(Finding{Kind: verdict.Denied, Reason: verdict.PolicyChanged})
}

// asDecision returns the decision for a finding to which no waiver applies.
func asDecision(f Finding) Decision { return Decision{Kind: f.Kind, Reason: f.Reason, Finding: f} }
