package verdict

import (
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/message"
)

// NotEnforced explains why a namespace in warn or audit mode admits what deny mode would not.
func NotEnforced(mode policy.Mode) string {
	return fmt.Sprintf("admitted because the namespace is in %s mode, but deny mode would reject it", mode)
}

// AdmitWithWarning returns a denial as a warning. The reason and code stay those of the denial.
// The problem, the fix and the explanation become separate warnings if they do not fit into one.
func (v Verdict) AdmitWithWarning(explanation string) Verdict {
	v.Kind = Warned
	explained := v.WithRemark(explanation)
	if len(explained.Message) <= message.MaxWarningLength {
		explained.Warnings = []string{message.Printable(explained.Message)}
	} else {
		explained.Warnings = append(v.MessageWarnings(), explanation)
	}

	explained.Repeated = len(explained.Warnings) // every warning repeats a part of the Message
	return explained
}

// WithRemark returns the verdict with a last clause in its Problem and its Message. A remark limits the verdict, or says
// where its cause is.
func (v Verdict) WithRemark(remark string) Verdict {
	v.Problem, v.Message = fix.Clauses(v.Problem, remark), fix.Clauses(v.Message, remark)
	return v
}

// MessageWarnings returns the message as one warning or, if it is too long, as the problem and the fix.
// A command that does not fit is left out, because a truncated command could still run.
func (v *Verdict) MessageWarnings() []string {
	if len(v.Message) <= message.MaxWarningLength || len(v.Fixes) == 0 {
		return []string{message.Clip(message.Printable(v.Message))}
	}

	problem := message.Quoted(v.Facts.Subject.Title()) + ": " + v.Problem
	recommendation := fix.Recommend(v.Fixes)
	warnings := []string{problem, recommendation.Joined().String()}
	if len(warnings[1]) > message.MaxWarningLength {
		// Print the fix in words. If it names two ways, the second gets a warning of its own.
		warnings = []string{problem, v.Fixes[0].Instruction()}
		if secondWay := recommendation.SecondWay(); secondWay != "" {
			warnings = append(warnings, secondWay)
		}
	}

	for i, text := range warnings {
		warnings[i] = message.Clip(message.Printable(text))
	}
	return warnings
}

// PrependWarning returns the verdict with a warning in front. It drops the last warning if there are too many.
func (v Verdict) PrependWarning(text string) Verdict {
	rest := v.Warnings[:min(len(v.Warnings), message.MaxWarnings-1)]
	dropped := len(v.Warnings) - len(rest)
	v.Repeated = max(0, v.Repeated-dropped) // the repeated warnings are the last ones
	v.Warnings = append([]string{message.Clip(message.Printable(text))}, rest...)
	return v
}
