package output

import (
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Fix formats the best of the fixes. If that corrects a change, the best fix that accepts the change follows. A command
// or patch has its own line, which is never wrapped, so that it can be copied.
func Fix(fixes []review.Fix, indent string, width int) string {
	if len(fixes) == 0 {
		return ""
	}

	f := fixes[0]
	text := Wrap(indent+"fix: "+f.Instruction(), width, len(indent+"fix: "))
	if f.Kind == fix.CorrectChange && len(fixes) > 1 {
		f = fixes[1]
		text += Wrap(indent+"or: "+f.Text, width, len(indent+"or: "))
	}

	switch {
	case f.Command != "":
		text += indent + "run: " + escapeLine(f.Command) + "\n"
	case f.Patch != "":
		text += indent + "patch: " + escapeLine(f.Patch) + "\n"
	}
	return text
}
