package decide

import (
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/internal/lookup"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/internal/verdict"
)

// enforce turns a finding into a decision. This is the only place where an exemption, the namespace's mode
// or a scheduling gate waives a placement rule.
func enforce(d *gather.Description, f Finding) Decision {
	decision := unrelaxed(f)
	if f.Action != "" {
		decision.Action = d.Mode.Milder(f.Action)
	}
	if decision.Admits() {
		return decision
	}

	violates := f.Kind == verdict.Denied && len(f.Violations) > 0
	nodeUnread := f.Kind == verdict.Unknown && len(f.Violations) > 0
	awaited := f.Reason == verdict.ClassAwaited
	// No exemption covers a Pod whose owner, class or policy is missing or unreadable.
	if violates || nodeUnread || awaited {
		decision.Exemption = FindExemption(d)
	}
	switch {
	case decision.Exemption != nil && !d.Gated():
		decision.Kind, decision.Reason, decision.Waiver = verdict.Allowed, verdict.Exempt, Exempted
	case violates && decision.Action == v1alpha1.Audit:
		decision.Kind, decision.Waiver = verdict.Allowed, AuditAction
	case violates && decision.Action == v1alpha1.Warn:
		decision.Kind, decision.Waiver = verdict.Warned, WarnAction
	case !lookup.Enforces(d.Mode):
		decision.Kind, decision.Waiver, decision.Action = verdict.Warned, ModeNotEnforced, d.Mode.Milder(v1alpha1.Deny)
	case nodeUnread && decision.Action != v1alpha1.Deny:
		decision.Kind, decision.Waiver = verdict.Warned, ClassNotEnforced
	case violates && d.Gated():
		decision.Kind, decision.Reason, decision.Waiver = verdict.Allowed, verdict.Gated, StillGated
	case awaited && d.Gated():
		decision.Kind, decision.Reason, decision.Waiver, decision.Action = verdict.Allowed, verdict.Gated, StillGated, v1alpha1.Deny
	case awaited:
		decision.Action = v1alpha1.Deny
	}
	return decision
}
