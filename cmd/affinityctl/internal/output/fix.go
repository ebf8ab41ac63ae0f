package output

import (
	"path"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/webhook/fix"
)

// MaxNamed limits the objects that one entry names, and so the commands that it prints. JSON and YAML have all.
const MaxNamed = 50

// Way is a fix as a report words it.
type Way struct {
	For      string // names the objects of a group, if only some need this way and the following ones
	Label    string // "fix" for the first, and "or" for the others
	Sentence string
	Risks    []Detail
	Code     []Detail
}

// Detail is a risk, or a command, patch or manifest.
type Detail struct {
	Label   string // such as "run" or "patch for shop/web"; empty for a manifest
	Text    string
	Patches string // the kind and name of the object, if Text is a patch
}

// Member is one object of a group, with its own fixes.
type Member struct {
	Kind, Namespace, Name string
	Fixes                 []fix.Fix
}

func (m Member) name() string { return path.Join(m.Namespace, m.Name) }

// sharedWays returns the Ways of the member, without its own name in their wording.
func (m Member) sharedWays() []fix.Fix {
	return MapSlice(Ways(m.Fixes), func(f fix.Fix) fix.Fix {
		f.IsShared = f.Object.Kind == m.Kind && f.Object.Name == m.Name
		return f
	})
}

// SharedSentence returns the sentence of way i as a group would share it, or "" if the member has fewer ways.
func (m Member) SharedSentence(i int) string {
	if ways := m.sharedWays(); i < len(ways) {
		return ways[i].Sentence()
	}
	return ""
}

// DescribeWays words the Ways of a list of fixes.
func DescribeWays(fixes []fix.Fix) []Way { return DescribeSharedWays([]Member{{Fixes: fixes}}) }

// DescribeSharedWays words the fixes of a group. It words a fix once for all members that share it, with each risk, command
// and patch that differs.
func DescribeSharedWays(members []Member) (ways []Way) {
	listed := members[:min(len(members), MaxNamed)]
	sentence := func(i int) func(Member) string {
		return func(m Member) string { return m.SharedSentence(i) }
	}

	parts := GroupBy(listed, sentence(0))
	for _, part := range parts {
		for i := range maxWays {
			for _, same := range GroupBy(part, sentence(i)) {
				if sentence(i)(same[0]) == "" {
					continue
				}
				way := describeWay(same, i)
				if i == 0 && len(parts) > 1 {
					way.For = "for " + nameMembers(part)
				}
				if len(same) < len(part) {
					way.Label += " for " + nameMembers(same)
				}
				ways = append(ways, way)
			}
		}
	}
	return ways
}

// maxWays is the length of the longest result of Ways.
const maxWays = 3

// describeWay words way i of members that share its sentence.
func describeWay(members []Member, i int) Way {
	fixesOf := Member.sharedWays
	if len(members) == 1 {
		fixesOf = func(m Member) []fix.Fix { return Ways(m.Fixes) }
	}

	first, f := fixesOf(members[0])[0], fixesOf(members[0])[i]
	way := Way{Label: "fix", Sentence: f.Addressee() + f.Sentence()}
	if i > 0 {
		way.Label = "or"
		if first.Actor == fix.Admin || first.Kind == fix.CorrectChange { // the reader is an admin already
			way.Sentence = f.Sentence()
		}
	}
	way.Risks = listDetails(members, func(m Member) Detail { return Detail{Label: "risk", Text: fixesOf(m)[i].Risk} })
	way.Code = listDetails(members, func(m Member) Detail { return codeOf(fixesOf(m)[i], len(members) == 1) })
	return way
}

func nameMembers(members []Member) string { return strings.Join(MapSlice(members, Member.name), ", ") }

// listDetails returns each detail that one of the members has. A risk or a patch names its members, unless all have it.
func listDetails(members []Member, detailOf func(Member) Detail) (details []Detail) {
	for _, same := range GroupBy(members, detailOf) {
		detail := detailOf(same[0])
		if namesItsObject := detail.Label == "run" || detail.Label == ""; len(same) < len(members) && !namesItsObject {
			detail.Label += " for " + nameMembers(same)
		}
		if detail.Text != "" {
			details = append(details, detail)
		}
	}
	return details
}

// codeOf returns the command of a fix, or else its patch or its manifest.
func codeOf(f fix.Fix, isAlone bool) Detail {
	switch {
	case f.Command != "":
		return Detail{Label: "run", Text: f.Command}
	case f.Patch != "" && isAlone:
		return Detail{Label: "patch", Text: f.Patch, Patches: f.Object.Kind + " " + f.Object.Name}
	case f.Patch != "":
		return Detail{Label: "patch", Text: f.Patch, Patches: "each"}
	case strings.Contains(f.Manifest, `\n`): // in YAML, the text after that newline would start a line of the report
		return Detail{Text: f.Manifest}
	case f.Manifest != "":
		manifest, _ := yaml.JSONToYAML([]byte(f.Manifest)) // a scan has encoded it
		return Detail{Text: string(manifest)}
	}
	return Detail{}
}

// Fix formats the Ways of a list of fixes.
func Fix(fixes []fix.Fix, indent string, width int) string {
	return formatWays(DescribeWays(fixes), indent, width)
}

// formatWays gives a command, patch or manifest lines that are never wrapped.
func formatWays(ways []Way, indent string, width int) (text string) {
	margin := indent
	for _, way := range ways {
		if way.For != "" {
			text += WrapClauses(indent+way.For+":", width, len(indent)+4)
			margin = indent + "  "
		}
		start := margin + way.Label + ": "
		text += WrapClauses(start+way.Sentence, width, min(len(start), len(margin+"fix: ")))
		for _, risk := range way.Risks {
			text += WrapClauses(margin+risk.Label+": "+risk.Text, width, len(margin+"risk: "))
		}

		for _, code := range way.Code {
			if code.Label != "" {
				text += margin + escapeLine(code.Label+": "+code.Text) + "\n"
				continue
			}
			for line := range strings.Lines(code.Text) {
				text += margin + "    " + escapeLine(strings.TrimSuffix(line, "\n")) + "\n"
			}
		}
	}
	return text
}

// Ways words the fixes of an entry.
func (e Entry) Ways() []Way { return waysOf(e.Fixes, e.Members) }

func waysOf(fixes []fix.Fix, members []Member) []Way {
	if len(members) > 0 {
		return DescribeSharedWays(members)
	}
	return DescribeWays(fixes)
}

// FixText formats the fixes of an entry.
func (e Entry) FixText(width int) string { return formatWays(e.Ways(), "  ", width) }

// Ways returns the fixes that a report shows: the best one, and those among which only the reader can choose.
func Ways(fixes []fix.Fix) []fix.Fix {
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
