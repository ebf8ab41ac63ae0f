package cluster

import (
	"slices"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// EachMatching calls f with every placed Pod that one of the Pod's own terms speaks of: on a
// node that exists, not the Pod itself, and of its own kind.
func (c *Cycle) EachMatching(t *podinfo.Term, f func(*Placed)) {
	if t.NamespaceSelector != nil {
		c.Spend(len(c.namespaces) * t.Steps)
		for _, ns := range c.namespaces {
			if t.Reaches(&ns.Namespace) {
				c.within(ns, t, f)
			}
		}
	} else {
		c.Spend(len(t.Namespaces))
		for _, name := range t.Namespaces {
			c.within(c.NamespaceOf(name), t, f)
		}
	}
	c.Spend(len(c.added) * t.Steps)
	for _, p := range c.added {
		if c.isNeighbour(p) && p.MatchedBy(t) {
			f(p)
		}
	}
}

func (c *Cycle) within(ns *namespace, t *podinfo.Term, f func(*Placed)) {
	for _, group := range ns.groups {
		if !c.Spend(t.Steps * group.Labels.LookSteps()) {
			return
		}
		if !t.Selector.Matches(&group.Labels) {
			continue
		}
		c.Spend(2 * len(group.members))
		for _, p := range group.members {
			if c.isNeighbour(p) {
				f(p)
			}
		}
	}
}

// isNeighbour says whether a placed Pod bears upon this one.
func (c *Cycle) isNeighbour(p *Placed) bool {
	return !c.isGone(p) && !c.IsSelf(p) && p.Node.Node != nil && c.Knows(p)
}

// Knows says whether the Pod's terms may speak of another: those of Pods speak of Pods, and
// those of Machines of Machines, unless Pods are to count.
func (c *Cycle) Knows(p *Placed) bool {
	return p.Kind == c.Pod.Kind || c.CountPods && c.Pod.Kind == podinfo.Machine
}

// EachExisting calls f with every placed Pod that speaks of the Pod, and the term by which it
// does: by required anti-affinity where that is asked for, else by those that bear on scores.
func (c *Cycle) EachExisting(refusing bool, f func(*Placed, *podinfo.Term)) {
	in := c.NamespaceOf(c.Pod.Object.Namespace)
	speaks := func(t *sharedTerm) bool {
		return t.Refuses() == refusing && c.Spend(t.Steps) && t.Matches(&in.Namespace, c.Pod.Labels)
	}
	from := func(t *sharedTerm) {
		if !speaks(t) || !c.Spend(2*t.held) {
			return
		}
		for _, h := range t.holders {
			for i := 0; i < h.times && c.isNeighbour(h.Placed) && c.Hears(h.Placed); i++ {
				f(h.Placed, t.Term)
			}
		}
	}
	for t := range in.existingTerms {
		from(t)
	}
	for t := range c.wideTerms {
		if _, named := in.existingTerms[t]; !named {
			from(t)
		}
	}
	for _, p := range c.added {
		for _, t := range p.Extra.Terms {
			if speaks(t) {
				f(p, t.Term)
			}
		}
	}
}

// Hears says whether what a placed Pod refuses counts.
func (c *Cycle) Hears(p *Placed) bool {
	return c.heardNamespace == "" || c.heardNamespace == p.Group.In.Name
}

// Eligible says, by node slot, which nodes make domains for a constraint: those that it
// includes by its policies, and that have all of some keys.
func (c *Cycle) Eligible(s *podinfo.SpreadConstraint, keys []*Topology) []bool {
	in := make([]bool, len(c.Slots))
	if !c.Spend(len(c.Order) * (len(keys) + c.Pod.FilterSteps())) {
		return in
	}
	for _, n := range c.Order {
		in[n.Slot] = !Lacks(n, keys) && (!s.HonorAffinity || c.Matches(n)) &&
			(!s.HonorTaints || c.Pod.Admits(n.Taints) && (!n.drained || c.Pod.ToleratesCordon()))
	}
	return in
}

// Lacks says whether a node is without one of some keys.
func Lacks(n *NodeInfo, keys []*Topology) bool {
	return slices.ContainsFunc(keys, func(t *Topology) bool { return t.At(n) == NoDomain })
}

// CountMatching counts the Pods that a constraint spreads, by domain, on the eligible
// nodes (nil: on all).
func (c *Cycle) CountMatching(s *podinfo.SpreadConstraint, eligible []bool) *Counts {
	counts := c.Topology(s.Key).Count()
	c.EachSpread(s, func(p *Placed) {
		if eligible == nil || eligible[p.Node.Slot] {
			counts.Add(p.Node, 1)
		}
	})
	return counts
}

// EachSpread calls f with every placed Pod that a constraint spreads. What is terminating does
// not count for a Pod's.
func (c *Cycle) EachSpread(s *podinfo.SpreadConstraint, f func(*Placed)) {
	c.EachMatching(c.SpreadTerm(s), func(p *Placed) {
		if !p.terminating || c.Pod.Kind == podinfo.Machine {
			f(p)
		}
	})
}

// SpreadTerm speaks of those that a constraint spreads. A Pod's counts its own namespace, and
// with an empty selector nobody, as in the scheduler.
func (c *Cycle) SpreadTerm(s *podinfo.SpreadConstraint) *podinfo.Term {
	t := &podinfo.Term{Selector: s.Selector, Namespaces: []string{c.Pod.Object.Namespace}}
	switch {
	case c.Pod.Kind == podinfo.Machine:
		t.NamespaceSelector = labels.Everything()
	case s.Selector.Empty():
		t.Selector = labels.Nothing()
	}
	t.Steps = t.MatchSteps()
	return t
}
