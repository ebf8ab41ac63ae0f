package output

import (
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Fix formats the Ways of a list of fixes: the first after "fix:", and each other after "or:". A command, patch or manifest
// gets lines that are never wrapped.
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
		case f.Manifest != "":
			manifest, _ := yaml.JSONToYAML([]byte(f.Manifest)) // a scan has encoded it
			for line := range strings.Lines(string(manifest)) {
				text += indent + "    " + escapeLine(strings.TrimSuffix(line, "\n")) + "\n"
			}
		}
	}
	return text
}

// Ways returns the fixes that a report shows: the best one, and those among which only the reader can choose.
func Ways(fixes []review.Fix) []review.Fix {
	recommendation := fix.Recommend(fixes)
	ways := recommendation.Ways

	// The reader may have meant the change that the best fix corrects. So also show the best other fix that widens
	// access, and the best that does not.
	if len(ways) > 0 && ways[0].Kind == fix.CorrectChange {
		for _, same := range GroupBy(recommendation.Others, fix.Widens) {
			ways = append(ways, same[0])
		}
	}
	return ways
}
