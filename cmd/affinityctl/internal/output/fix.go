package output

import (
	"slices"

	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Fix formats the Ways of a list of fixes: the first after "fix:", and each other after "or:". A command or patch gets a
// line that is never wrapped.
func Fix(fixes []review.Fix, indent string, width int) (text string) {
	for i, f := range Ways(fixes) {
		label, instruction := "fix: ", f.Instruction()
		if i > 0 {
			label = "or: "
			if fixes[0].Actor == fix.Admin || fixes[0].Kind == fix.CorrectChange { // the reader is an admin already
				instruction = f.Text
			}
		}

		text += WrapClauses(indent+label+instruction, width, len(indent+label))
		switch {
		case f.Command != "":
			text += indent + "run: " + escapeLine(f.Command) + "\n"
		case f.Patch != "":
			text += indent + "patch: " + escapeLine(f.Patch) + "\n"
		}
	}
	return text
}

// Ways returns the fixes that a report shows: the best one, and those among which only the reader can choose. After the
// correction of a change, these are the best fix that widens access and the best that does not. Otherwise it is the
// second way of fix.Recommend, such as a grant.
func Ways(fixes []review.Fix) []review.Fix {
	if len(fixes) == 0 {
		return nil
	}

	recommended, others := fix.Recommend(fixes)
	if recommended.Kind == fix.CorrectChange {
		ways := []review.Fix{recommended}
		for _, same := range GroupBy(others, fix.Widens) {
			ways = append(ways, same[0])
		}
		return ways
	}

	// Recommend has taken the second way out of the others, and has added it to the text of the first.
	recommended.Text = fixes[0].Text
	at := slices.IndexFunc(fixes[1:], func(f review.Fix) bool { return !slices.Contains(others, f) })
	if at < 0 {
		return []review.Fix{recommended}
	}
	second := fixes[1+at]
	second.Command, second.Patch = "", ""
	return []review.Fix{recommended, second}
}
