package verdict

import (
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/internal/message"
)

// NotEnforced explains why a namespace in warn or audit mode admits what deny mode would not.
func NotEnforced(mode policy.Mode) string {
	return fmt.Sprintf("admitted because the namespace is in %s mode, but deny mode would reject it", mode)
}

// AdmitWithWarning turns a denial into a warning. The reason and code stay those of the denial.
// The problem, the fix and the explanation become separate warnings if they do not fit into one.
func AdmitWithWarning(v Verdict, explanation string) Verdict {
	v.Kind = Warned
	v.Warnings = append(MessageWarnings(&v), explanation)
	v.Message += "; " + explanation
	v.Problem += "; " + explanation

	// The separate warnings above are the fallback. One is enough if the extended message fits.
	if len(v.Message) <= message.MaxWarningLength {
		v.Warnings = []string{message.Printable(v.Message)}
	}
	v.Repeated = len(v.Warnings)
	return v
}

// MessageWarnings returns the message as one warning or, if it is too long, as the problem and the fix.
// A command is never truncated, because the rest of it could still run.
func MessageWarnings(v *Verdict) []string {
	if len(v.Message) <= message.MaxWarningLength || len(v.Fixes) == 0 {
		return []string{message.Clip(message.Printable(v.Message))}
	}

	problem := message.Quoted(Title(v.Facts.Subject)) + ": " + v.Problem
	advice := v.Fixes[0].String()
	if len(advice) > message.MaxWarningLength {
		advice = v.Fixes[0].Instruction()
	}
	return []string{message.Clip(message.Printable(problem)), message.Clip(message.Printable(advice))}
}

// PrependWarning adds a warning in front, and drops the last one if there are too many.
func PrependWarning(v Verdict, text string) Verdict {
	rest := v.Warnings[:min(len(v.Warnings), message.MaxWarnings-1)]
	dropped := len(v.Warnings) - len(rest)
	v.Repeated = max(0, v.Repeated-dropped) // the repeated warnings are the last ones
	v.Warnings = append([]string{message.Clip(message.Printable(text))}, rest...)
	return v
}
