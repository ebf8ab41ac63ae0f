package describe

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Tree prints the chain of owners, with each owner indented below the object that it owns.
func (c *OwnerChain) Tree(b *strings.Builder, indent string, width int) {
	all := output.MapSlice(c.Branches, func(branch Branch) []Hop { return branch.Hops })
	(&treePrinter{b, width}).printLevel(all, 0, indent)
}

type treePrinter struct {
	b     *strings.Builder
	width int
}

// printLevel prints the hops at depth and, recursively, their owners. Branches share the lines of
// their common prefix.
func (t *treePrinter) printLevel(branches [][]Hop, depth int, prefix string) {
	remaining := slices.DeleteFunc(slices.Clone(branches), func(branch []Hop) bool { return len(branch) <= depth })
	groups := output.GroupBy(remaining, func(branch []Hop) Hop { return branch[depth] })
	for i, group := range groups {
		connector, childPrefix := "├─ ", "│  "
		if i == len(groups)-1 {
			connector, childPrefix = "└─ ", "   "
		}
		if depth == 0 {
			connector, childPrefix = "", ""
		}
		t.printHop(group[0], depth, prefix+connector)
		t.printLevel(group, depth+1, prefix+childPrefix)
	}
}

func (t *treePrinter) printHop(branch []Hop, depth int, prefix string) {
	hop := branch[depth]

	// A namespace is shown for the first object, for a release, and where it changes.
	name := hop.Name
	showsNamespace := depth == 0 || hop.Kind == "HelmRelease" || hop.Namespace != branch[depth-1].Namespace
	if hop.Namespace != "" && showsNamespace {
		name = hop.Namespace + "/" + hop.Name
	}

	text := prefix + hop.Kind + " " + name
	if how := describeVia(hop.Via); how != "" {
		text += "  (" + how + ")"
	}
	if hop.Class != "" {
		text += "  names class " + hop.Class
	}
	if !hop.Found {
		text += "  not found or not read"
	}
	t.b.WriteString(output.Wrap(text, t.width, utf8.RuneCountInString(prefix)+2))
}

func describeVia(via string) string {
	switch via {
	case "controller":
		return "controller reference"
	case "owner":
		return "non-controller owner reference"
	case "flux-label":
		return "Flux label"
	case "application-labels":
		return "application labels"
	default:
		return ""
	}
}
