package output

import (
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Way is a fix as a report words it.
type Way struct {
	fix.Fix
	Label    string // "fix" for the first, and "or" for the others
	Sentence string
	YAML     string // the Manifest
}

// DescribeWays words the Ways of a list of fixes.
func DescribeWays(fixes []review.Fix) (ways []Way) {
	for i, f := range Ways(fixes) {
		way := Way{Fix: f, Label: "fix", Sentence: f.Instruction()}
		if i > 0 {
			way.Label = "or"
			if fixes[0].Actor == fix.Admin || fixes[0].Kind == fix.CorrectChange { // the reader is an admin already
				way.Sentence = f.Text
			}
		}
		if f.Manifest != "" {
			manifest, _ := yaml.JSONToYAML([]byte(f.Manifest)) // a scan has encoded it
			way.YAML = string(manifest)
		}
		ways = append(ways, way)
	}
	return ways
}

// Fix formats the Ways of a list of fixes. A command, patch or manifest gets lines that are never wrapped.
func Fix(fixes []review.Fix, indent string, width int) (text string) {
	for _, way := range DescribeWays(fixes) {
		start := indent + way.Label + ": "
		text += WrapClauses(start+way.Sentence, width, len(start))
		switch {
		case way.Command != "":
			text += indent + "run: " + escapeLine(way.Command) + "\n"
		case way.Patch != "":
			text += indent + "patch: " + escapeLine(way.Patch) + "\n"
		default:
			for line := range strings.Lines(way.YAML) {
				text += indent + "    " + escapeLine(strings.TrimSuffix(line, "\n")) + "\n"
			}
		}
	}
	return text
}

// FixText formats the fixes of an entry.
func (e *Entry) FixText(width int) string {
	text := Fix(e.Fixes, "  ", width)
	if e.IsPartial {
		text += "  -o yaml has the fix for each of them\n"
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
