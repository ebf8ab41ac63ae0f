package output

import "github.com/cozystack/affinityclass/webhook/review"

// Fix formats the best of the fixes. A command or patch has its own line, which is never wrapped, so
// that it can be copied.
func Fix(fixes []review.Fix, indent string, width int) string {
	if len(fixes) == 0 {
		return ""
	}
	f := fixes[0]
	text := Wrap(indent+"fix: "+f.Instruction(), width, len(indent+"fix: "))
	switch {
	case f.Command != "":
		text += indent + "run: " + escapeLine(f.Command) + "\n"
	case f.Patch != "":
		text += indent + "patch: " + escapeLine(f.Patch) + "\n"
	}
	return text
}
