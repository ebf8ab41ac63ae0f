package placement

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
)

// groupsShown is how many groups an aggregate names before it counts the rest.
const groupsShown = 8

// group is the nodes that failed in one way.
type group struct {
	text  string
	nodes int
}

// Reasons aggregates what was dropped: each node by its first failing reason,
// the largest group first, then alphabetical, at most eight, for they stand in warnings
// and lines of logs, and then how many were left out. AllReasons gives all.
func (p *Preview) Reasons() []string { return p.reasons(groupsShown) }

// AllReasons is Reasons without a bound.
func (p *Preview) AllReasons() []string { return p.reasons(math.MaxInt) }

func (p *Preview) reasons(most int) []string {
	groups := p.groups()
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

// Aggregate is Reasons in one line.
func (p *Preview) Aggregate() string {
	return strings.Join(p.Reasons(), "; ")
}

// groups counts every dropped node by the reason of its first failing stage.
func (p *Preview) groups() []group {
	counts, seen := map[string]int{}, map[string]bool{}
	texts := map[*Reason]string{} // reasons are shared: each is written once
	for _, stage := range p.Stages {
		for _, drop := range stage.Dropped {
			if seen[drop.Node] {
				continue
			}
			if p.Matrix != nil { // else a node is dropped once anyway
				seen[drop.Node] = true
			}
			if texts[drop.Reason] == "" {
				texts[drop.Reason] = drop.Reason.Summary()
			}
			counts[texts[drop.Reason]]++
		}
	}
	groups := make([]group, 0, len(counts))
	for text, nodes := range counts {
		groups = append(groups, group{text, nodes})
	}
	slices.SortFunc(groups, func(a, b group) int {
		return cmp.Or(cmp.Compare(b.nodes, a.nodes), cmp.Compare(a.text, b.text))
	})
	return groups
}
