package output

import (
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Fix formats the recommended fix, with its command or patch on a line that is never wrapped. After the correction of a
// change, it adds the best fix that widens access and the best that does not, because only the reader can choose.
func Fix(fixes []review.Fix, indent string, width int) (text string) {
	if len(fixes) == 0 {
		return ""
	}

	add := func(label, instruction string, f review.Fix) {
		text += Wrap(indent+label+instruction, width, len(indent+label))
		switch {
		case f.Command != "":
			text += indent + "run: " + escapeLine(f.Command) + "\n"
		case f.Patch != "":
			text += indent + "patch: " + escapeLine(f.Patch) + "\n"
		}
	}

	recommended, others := fix.Recommend(fixes)
	add("fix: ", recommended.Instruction(), recommended)

	isShown := map[bool]bool{} // by whether the fix widens access
	for _, f := range others {
		if widens := fix.Widens(f); recommended.Kind == fix.CorrectChange && !isShown[widens] {
			add("or: ", f.Text, f)
			isShown[widens] = true
		}
	}
	return text
}
