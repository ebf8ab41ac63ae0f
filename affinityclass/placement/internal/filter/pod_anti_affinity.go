package filter

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// podAntiAffinity enforces required Pod anti-affinity in both directions: the new Pod's terms
// against existing Pods, and their terms against the new Pod. For a Kairon Machine (a virtual
// machine), only its own terms apply.
type podAntiAffinity struct {
	*cluster.Cycle
	terms []antiAffinityTerm    // the request's own terms come first
	at    map[*podinfo.Term]int // index in terms of each existing Pod's term
}

// antiAffinityTerm is a term with the conflicting Pods in each domain.
type antiAffinityTerm struct {
	*podinfo.Term
	by     *cluster.Domains
	reason Reason // template without the Blocking field
}

func (f *podAntiAffinity) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	f.Cycle, f.at = c, map[*podinfo.Term]int{}
	for _, t := range c.Pod.RequiredAntiAffinity {
		if c.Exhausted() {
			return false
		}
		c.EachMatching(t, f.add(t, "pod anti-affinity "+t.Text+" not satisfied").Note)
		c.NodeSteps += t.TextSteps()
	}
	if c.Pod.Kind == podinfo.Pod {
		c.EachExisting(true, func(p *cluster.Placed, t *podinfo.Term) { f.domainsForExistingTerm(t).Note(p) })
	}
	c.NodeSteps += 2 * len(f.terms) // each term is visited again to find a fix
	return len(f.terms) > 0
}

func (f *podAntiAffinity) add(t *podinfo.Term, rule string) *cluster.Domains {
	d := f.Domains(t.TopologyKey)
	f.terms = append(f.terms, antiAffinityTerm{t, d, Reason{Term: t.Text, TopologyKey: t.TopologyKey, Rule: rule}})
	return d
}

// domainsForExistingTerm returns the domains of the Pods that have an existing term, creating the
// entry if necessary.
func (f *podAntiAffinity) domainsForExistingTerm(t *podinfo.Term) *cluster.Domains {
	if at, known := f.at[t]; known {
		return f.terms[at].by
	}
	f.at[t] = len(f.terms)
	d := f.add(t, "excluded by the anti-affinity of an existing Pod: "+t.Text)
	f.terms[f.at[t]].reason.Existing = true
	return d
}

func (f *podAntiAffinity) Filter(n *cluster.NodeInfo) *Reason {
	var by *cluster.Placed
	var why *antiAffinityTerm
	for i := range f.terms {
		t := &f.terms[i]
		p := t.by.In(n)
		if p == nil {
			continue
		}
		if !t.reason.Existing {
			return f.blockedBy(n, p, t)
		}
		if by == nil || cmp.Or(cluster.ByName(p, by), cmp.Compare(t.Text, why.Text)) < 0 {
			by, why = p, t
		}
	}
	if by == nil {
		return nil
	}
	return f.blockedBy(n, by, why)
}

// blockedBy returns the reason for a conflict with p. If p is the only conflicting Pod, moving it
// is the fix.
func (f *podAntiAffinity) blockedBy(n *cluster.NodeInfo, p *cluster.Placed, t *antiAffinityTerm) *Reason {
	reason := t.reason
	reason.Blocking = p.Key()
	reason.Alone = !slices.ContainsFunc(f.terms, func(t antiAffinityTerm) bool { return !t.by.Only(n, p) })
	return &reason
}

func (f *podAntiAffinity) Concerns(p *cluster.Placed) bool {
	return slices.ContainsFunc(f.Pod.RequiredAntiAffinity, p.MatchedBy) || len(f.termsAgainstRequest(p)) > 0
}

// termsAgainstRequest returns p's required anti-affinity terms that match the request.
func (f *podAntiAffinity) termsAgainstRequest(p *cluster.Placed) []*podinfo.Term {
	if f.Pod.Kind == podinfo.Machine {
		return nil
	}
	return p.Refusing(f.NamespaceOf(f.Pod.Object.Namespace), f.Pod.Labels)
}

func (f *podAntiAffinity) AddPod(p *cluster.Placed) {
	for i, t := range f.Pod.RequiredAntiAffinity {
		if p.MatchedBy(t) {
			f.terms[i].by.Add(p)
		}
	}
	for _, t := range f.termsAgainstRequest(p) {
		f.domainsForExistingTerm(t).Add(p)
	}
}

func (f *podAntiAffinity) RemovePod(p *cluster.Placed) {
	for _, t := range f.terms {
		t.by.Drop(p)
	}
}

// Relax does nothing, because additional Pods never resolve an anti-affinity conflict.
func (f *podAntiAffinity) Relax([]*cluster.Placed) {}
