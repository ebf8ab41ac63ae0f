package review

import (
	"fmt"
	"strings"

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
	problem := printable(v.Message)
	v.Message += "; " + explanation
	switch cut := strings.LastIndex(problem, "; "); {
	case len(v.Message) <= maxWarningLength:
		v.Warnings = []string{printable(v.Message)}
	case len(problem) <= maxWarningLength || cut < 0:
		v.Warnings = []string{clip(problem), explanation}
	default:
		v.Warnings = []string{clip(problem[:cut]), clip(problem[cut+len("; "):]), explanation}
	}
	v.Repeated = len(v.Warnings)
	return v
}

// setWarnings sets the verdict's warnings from its violations.
func (p *podReview) setWarnings(v *Verdict) {
	v.Warnings = p.violationWarnings(v)
	if v.Repeated = len(v.Warnings); p.unexempt != nil && len(v.Violations) > 0 {
		v.Repeated-- // the first warning is about the exemption
	}
}

// violationWarnings returns one warning per violation, because the whole message may be too long for
// one.
func (p *podReview) violationWarnings(v *Verdict) []string {
	if len(v.Violations) == 0 {
		return []string{clip(v.Message)}
	}
	if p.request.isDaemonSetTemplate() && v.Reason != BinaryMalformed {
		return []string{p.daemonSetWarning(v)}
	}
	warnings := make([]string, 0, len(v.Violations)+1)
	if p.unexempt != nil {
		warnings = append(warnings, clip(p.title()+": "+p.gatedExemptionWarning()))
	}
	for _, violation := range v.Violations {
		said := violationText(violation)
		if v.Reason == BinaryMalformed {
			said = p.binaryText(violation)
		}
		warnings = append(warnings, clip(p.title()+": "+said))
	}
	if p.request.Template != nil && (v.Reason == FenceBroken || v.Reason == ClassReserved) { // their violations do not imply the fix
		warnings = append(warnings, clip(p.title()+": "+p.fix))
	}
	room := maxWarnings - len(p.notices())
	if more := len(warnings) - room; more > 0 {
		warnings = append(warnings[:room-1], fmt.Sprintf("and %d more", more+1))
	}
	return warnings
}

// clip truncates text to the maximum length of a warning.
func clip(warning string) string { return bounded.Shorten(warning, maxWarningLength) }
