package review

import (
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// This file keeps admission warnings within the API server's limits.

// Limits on warnings. The API server truncates longer ones, and drops them if there are too many.
const (
	maxWarnings      = 8
	maxWarningLength = 256 // bytes
)

// applyAction relaxes a denial according to the effective action. A Pod with scheduling gates only
// gets a warning, because its constraints can still change. It is evaluated again when the last gate
// is removed.
func (p *podReview) applyAction(denial Verdict) Verdict {
	switch {
	case p.action == v1alpha1.Audit:
		denial.Kind, denial.Code = Allowed, 0
	case p.action == v1alpha1.Warn:
		denial.Kind = Warned
		p.setWarnings(&denial)
	case p.request.gated():
		p.setWarnings(&denial)
		denial.Kind, denial.Code, denial.Reason = Allowed, 0, Gated
		denial.Facts.Classes = p.permittedNames()
	}
	return denial
}

// enforces reports whether a mode denies anything. The empty mode is deny.
func enforces(mode Mode) bool { return mode != policy.Warn && mode != policy.Audit }

// notEnforced explains why a namespace in warn or audit mode admits what deny mode would not.
func notEnforced(mode Mode) string {
	return fmt.Sprintf("admitted because the namespace is in %s mode, but deny mode would reject it", mode)
}

// admitWithWarning turns a denial into a warning. The reason and code stay those of the denial.
// The problem, the fix and the explanation are separate warnings if one would be too long.
func (v Verdict) admitWithWarning(explanation string) Verdict {
	v.Kind = Warned
	v.Warnings = append(v.messageWarnings(), explanation)
	v.Message += "; " + explanation
	v.Problem += "; " + explanation
	if len(v.Message) <= maxWarningLength {
		v.Warnings = []string{printable(v.Message)}
	}
	v.Repeated = len(v.Warnings)
	return v
}

// messageWarnings returns the message as one warning or, if it is too long, as the problem and the fix.
// A command is never truncated, because the rest of it could still run.
func (v *Verdict) messageWarnings() []string {
	if len(v.Message) <= maxWarningLength || len(v.Fixes) == 0 {
		return []string{clip(printable(v.Message))}
	}
	advice := v.Fixes[0].String()
	if len(advice) > maxWarningLength {
		advice = v.Fixes[0].Instruction()
	}
	return []string{clip(printable(quoted(v.Facts.Subject.title()) + ": " + v.Problem)), clip(printable(advice))}
}

// setWarnings repeats the verdict's message in its warnings.
func (p *podReview) setWarnings(v *Verdict) {
	if v.Warnings = v.messageWarnings(); v.Reason == BinaryMalformed {
		v.Warnings = p.binaryWarnings(v.Violations)
	}
	if v.Repeated = len(v.Warnings); p.unexempt != nil {
		v.Warnings = slices.Insert(v.Warnings, 0, clip(p.title()+": "+p.gatedExemptionWarning()))
	}
}

// binaryWarnings returns one warning for each error in the binary affinity annotation.
func (p *podReview) binaryWarnings(violations []affinityclass.Violation) (warnings []string) {
	for _, violation := range violations {
		warnings = append(warnings, clip(p.title()+": "+p.binaryText(violation)))
	}
	room := maxWarnings - len(p.notices())
	if more := len(warnings) - room; more > 0 {
		warnings = append(warnings[:room-1], fmt.Sprintf("and %d more", more+1))
	}
	return warnings
}

// clip truncates text to the maximum length of a warning.
func clip(warning string) string { return bounded.Shorten(warning, maxWarningLength) }
