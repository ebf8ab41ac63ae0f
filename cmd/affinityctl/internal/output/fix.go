package output

import (
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Fix formats the best fix, with its command or patch on a line that is never wrapped. After the correction of a
// change, it adds the best fix that widens access and the best that does not, because only the reader can choose.
func Fix(fixes []review.Fix, indent string, width int) (text string) {
	add := func(label, instruction string, f review.Fix) {
		text += Wrap(indent+label+instruction, width, len(indent+label))
		switch {
		case f.Command != "":
			text += indent + "run: " + escapeLine(f.Command) + "\n"
		case f.Patch != "":
			text += indent + "patch: " + escapeLine(f.Patch) + "\n"
		}
	}

	isShown := map[bool]bool{} // by whether the fix widens access
	for i, f := range fixes {
		switch widens := fix.Widens(f); {
		case i == 0:
			add("fix: ", f.Instruction(), f)
		case fixes[0].Kind == fix.CorrectChange && !isShown[widens]:
			add("or: ", f.Text, f)
			isShown[widens] = true
		}
	}
	return text
}
