package filter

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// podAffinity is required affinity: one neighbour must match every term, and the node
// must share its domain for each. A Pod that matches its own terms may be the first of
// its group, on any node that has the keys. A Machine never is, and each of its terms may be
// met by another neighbour.
type podAffinity struct{ groups []*affinityGroup }

// affinityGroup are terms that one neighbour must match.
type affinityGroup struct {
	terms  []*podinfo.Term
	found  []*cluster.Domains // by term
	far    []*Reason          // by term, of a node where nobody is near
	first  bool               // of its group, while no neighbour is found
	supply bool               // others may be the neighbour, wherever it is wanted
}

func (f *podAffinity) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	size := max(len(c.Pod.RequiredAffinity), 1)
	if c.Pod.Kind == podinfo.Machine {
		size = 1
	}
	for terms := range slices.Chunk(c.Pod.RequiredAffinity, size) {
		f.groups = append(f.groups, newAffinityGroup(c, terms))
	}
	return len(f.groups) > 0
}

func newAffinityGroup(c *cluster.Cycle, terms []*podinfo.Term) *affinityGroup {
	g, steps := &affinityGroup{terms: terms}, 0
	for i, t := range terms {
		if c.Exhausted() {
			return g
		}
		g.found = append(g.found, c.Domains(t.TopologyKey))
		g.far = append(g.far, &Reason{Term: t.Text, TopologyKey: t.TopologyKey, Rule: "pod affinity " + t.Text + " not satisfied"})
		c.NodeSteps += t.TextSteps()
		if i > 0 {
			steps += t.Steps
		}
	}
	c.EachMatching(terms[0], func(p *cluster.Placed) {
		if !c.Spend(steps*p.Group.Labels.LookSteps()) || !p.MatchedByAll(terms[1:]) {
			return
		}
		for _, d := range g.found {
			d.Note(p)
		}
	})
	g.first = c.Pod.Kind == podinfo.Pod && c.Assumed(c.Pod).MatchedByAll(terms)
	return g
}

func (f *podAffinity) Filter(n *cluster.NodeInfo) *Reason {
	for _, g := range f.groups {
		if reason := g.filter(n); reason != nil {
			return reason
		}
	}
	return nil
}

func (g *affinityGroup) filter(n *cluster.NodeInfo) *Reason {
	anybody := g.supply
	for i, d := range g.found {
		if d.Topology.At(n) == cluster.NoDomain {
			return lacks(g.terms[i].TopologyKey)
		}
		anybody = anybody || d.Any()
	}
	if g.supply || g.first && !anybody {
		return nil
	}
	for i, d := range g.found {
		if d.In(n) == nil {
			return g.far[i]
		}
	}
	return nil
}

func (f *podAffinity) Concerns(p *cluster.Placed) bool {
	return slices.ContainsFunc(f.groups, func(g *affinityGroup) bool { return p.MatchedByAll(g.terms) })
}

func (f *podAffinity) AddPod(p *cluster.Placed) {
	for _, g := range f.groups {
		for _, d := range g.found {
			if p.MatchedByAll(g.terms) {
				d.Add(p)
			}
		}
	}
}

func (f *podAffinity) RemovePod(p *cluster.Placed) {
	for _, g := range f.groups {
		for _, d := range g.found {
			d.Drop(p)
		}
	}
}

func (f *podAffinity) Relax(others []*cluster.Placed) {
	for _, g := range f.groups {
		g.supply = slices.ContainsFunc(others, func(p *cluster.Placed) bool { return p.MatchedByAll(g.terms) })
	}
}
