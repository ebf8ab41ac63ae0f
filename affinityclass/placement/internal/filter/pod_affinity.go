package filter

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// podAffinity enforces the required Pod affinity of the Pod being placed. One existing Pod must
// match all the terms, and for each term the node must be in the same topology domain as such a Pod.
// If no existing Pod matches but the new Pod matches its own terms, every node with the topology
// keys passes, so that the first Pod of a group can be scheduled.
//
// A Kairon Machine (a virtual machine) differs in two ways: matching its own terms does not help it,
// and each of its terms may be satisfied by a different neighbour.
//
// Source: InterPodAffinity.Filter of kube-scheduler's plugin interpodaffinity, v1.37.2.
type podAffinity struct{ groups []*affinityGroup }

// affinityGroup holds terms that a single neighbour must match together.
type affinityGroup struct {
	terms       []*podinfo.Term
	found       []*cluster.Domains // per term, the domains with a matching Pod
	reasons     []*Reason          // per term, the reason for a node outside those domains
	matchesSelf bool               // the request matches its own terms
	relaxed     bool               // set by Relax: another pending Pod may satisfy the terms
}

func (f *podAffinity) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	// A Pod's terms form one group. Each term of a Machine is a group of its own.
	size := max(len(c.Pod.RequiredAffinity), 1) // slices.Chunk panics if the size is 0
	if c.Pod.Kind == podinfo.Machine {
		size = 1
	}

	for terms := range slices.Chunk(c.Pod.RequiredAffinity, size) {
		f.groups = append(f.groups, newAffinityGroup(c, terms))
	}
	return len(f.groups) > 0
}

// newAffinityGroup finds the domains that have a Pod that matches all the terms. It charges its work, in steps, to the
// cycle's work limit. If that limit is exceeded, the group is incomplete, and the cycle's results are invalid.
func newAffinityGroup(c *cluster.Cycle, terms []*podinfo.Term) *affinityGroup {
	g := &affinityGroup{terms: terms}
	otherTermSteps := 0 // the cost of matching a Pod against terms[1:]; EachMatching charges for terms[0]
	for i, t := range terms {
		if c.Exhausted() {
			return g
		}
		g.found = append(g.found, c.Domains(t.TopologyKey))
		g.reasons = append(g.reasons, &Reason{Term: t.Text, TopologyKey: t.TopologyKey, Rule: "pod affinity " + t.Text + " not satisfied"})
		c.NodeSteps += t.TextSteps()
		if i > 0 {
			otherTermSteps += t.Steps
		}
	}

	// Find the Pods that match the first term, and keep those that also match the others.
	c.EachMatching(terms[0], func(p *cluster.Placed) {
		withinLimit := c.Spend(otherTermSteps * p.Group.Labels.LookSteps())
		if !withinLimit || !p.MatchedByAll(terms[1:]) {
			return
		}
		for _, d := range g.found {
			d.Note(p) // unlike Add, this records p permanently
		}
	})

	// Assumed converts the request to a Placed, so that the terms can be matched against it.
	g.matchesSelf = c.Pod.Kind == podinfo.Pod && c.Assumed(c.Pod).MatchedByAll(terms)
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
	// The node needs every topology key, even if one of the exceptions below applies.
	for i, d := range g.found {
		if d.Topology.At(n) == cluster.NoDomain {
			return missingLabelReason(g.terms[i].TopologyKey)
		}
	}

	// No existing neighbour is needed if the Pod is the first of its group, or if a pending Pod may become one.
	isFirstOfGroup := g.matchesSelf && !slices.ContainsFunc(g.found, (*cluster.Domains).Any)
	if g.relaxed || isFirstOfGroup {
		return nil
	}

	for i, d := range g.found {
		hasMatchInDomain := d.In(n) != nil
		if !hasMatchInDomain {
			return g.reasons[i]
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
		g.relaxed = slices.ContainsFunc(others, func(p *cluster.Placed) bool { return p.MatchedByAll(g.terms) })
	}
}
