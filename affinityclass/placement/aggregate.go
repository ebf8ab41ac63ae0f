package placement

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
)

// maxReasonGroups limits the groups that Reasons lists.
const maxReasonGroups = 8

// reasonGroup counts the nodes that were dropped for the same reason.
type reasonGroup struct {
	text  string
	nodes int
}

// Reasons summarizes the dropped nodes, grouped by the first reason each node failed. Groups are
// sorted by size, then alphabetically. To fit in warnings and log lines, it lists at most eight
// groups and then a count of the rest.
func (p *Preview) Reasons() []string { return p.summarizeReasons(maxReasonGroups) }

// AllReasons is like Reasons but lists every group.
func (p *Preview) AllReasons() []string { return p.summarizeReasons(math.MaxInt) }

func (p *Preview) summarizeReasons(most int) []string {
	groups := p.groupReasons()
	var texts []string
	rest := 0
	for i, g := range groups {
		if i >= most {
			rest += g.nodes
			continue
		}
		texts = append(texts, fmt.Sprintf("%d node(s): %s", g.nodes, g.text))
	}
	if rest > 0 {
		texts = append(texts, fmt.Sprintf("%d more left out, of %d node(s)", len(groups)-most, rest))
	}
	return texts
}

// Aggregate returns Reasons joined into one line.
func (p *Preview) Aggregate() string {
	return strings.Join(p.Reasons(), "; ")
}

// groupReasons counts the dropped nodes by the reason of their first failing stage.
func (p *Preview) groupReasons() []reasonGroup {
	counts, seen := map[string]int{}, map[string]bool{}
	texts := map[*Reason]string{} // nodes share reasons, so format each only once
	for _, stage := range p.Stages {
		for _, drop := range stage.Dropped {
			if seen[drop.Node] {
				continue
			}
			if p.Matrix != nil { // without Explain, a node is dropped only once
				seen[drop.Node] = true
			}
			if texts[drop.Reason] == "" {
				texts[drop.Reason] = drop.Reason.Summary()
			}
			counts[texts[drop.Reason]]++
		}
	}
	groups := make([]reasonGroup, 0, len(counts))
	for text, nodes := range counts {
		groups = append(groups, reasonGroup{text, nodes})
	}
	slices.SortFunc(groups, func(a, b reasonGroup) int {
		return cmp.Or(cmp.Compare(b.nodes, a.nodes), cmp.Compare(a.text, b.text))
	})
	return groups
}
