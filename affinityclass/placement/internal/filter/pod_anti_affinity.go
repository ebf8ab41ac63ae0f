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
// Source: satisfyPodAntiAffinity and satisfyExistingPodsAntiAffinity of kube-scheduler's plugin
// interpodaffinity, v1.37.2.
type podAntiAffinity struct {
	*cluster.Cycle
	terms   []antiAffinityTerm    // the request's own terms come first
	indexOf map[*podinfo.Term]int // index in terms of each existing Pod's term
}

// antiAffinityTerm is a term with the conflicting Pods in each domain.
type antiAffinityTerm struct {
	*podinfo.Term
	conflicts *cluster.Domains
	reason    Reason // template without the Blocking field
}

// PreFilter collects the terms and their conflicting Pods. It reports whether Filter needs to run.
func (f *podAntiAffinity) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	f.Cycle = c
	f.indexOf = map[*podinfo.Term]int{}

	for _, t := range c.Pod.RequiredAntiAffinity {
		if c.Exhausted() {
			return false
		}
		conflicts := f.addTerm(t, "pod anti-affinity "+t.Text+" not satisfied")
		c.EachMatching(t, conflicts.Note) // record each existing Pod that t matches in its domain
		c.NodeSteps += t.TextSteps()
	}

	if c.Pod.Kind == podinfo.Pod {
		// Add the required anti-affinity terms of existing Pods that match the request.
		const requiredAntiAffinity = true
		c.EachExisting(requiredAntiAffinity, func(p *cluster.Placed, t *podinfo.Term) { f.domainsForExistingTerm(t).Note(p) })
	}

	c.NodeSteps += 2 * len(f.terms) // each term is visited again to find a fix
	return len(f.terms) > 0
}

// addTerm adds a term with the text of its reason, and returns the place to record its conflicting Pods.
func (f *podAntiAffinity) addTerm(t *podinfo.Term, rule string) *cluster.Domains {
	conflicts := f.Domains(t.TopologyKey)
	f.terms = append(f.terms, antiAffinityTerm{Term: t, conflicts: conflicts, reason: Reason{Term: t.Text, TopologyKey: t.TopologyKey, Rule: rule}})
	return conflicts
}

// domainsForExistingTerm takes a term of existing Pods, and returns the place to record the Pods that have it.
// It adds the term on first use.
func (f *podAntiAffinity) domainsForExistingTerm(t *podinfo.Term) *cluster.Domains {
	if i, known := f.indexOf[t]; known {
		return f.terms[i].conflicts
	}

	i := len(f.terms)
	f.indexOf[t] = i
	conflicts := f.addTerm(t, "excluded by the anti-affinity of an existing Pod: "+t.Text)
	f.terms[i].reason.Existing = true
	return conflicts
}

func (f *podAntiAffinity) passes(n *cluster.NodeInfo) bool {
	for i := range f.terms {
		if f.terms[i].conflicts.In(n) != nil {
			return false
		}
	}
	return true
}

// Filter reports the first of the request's own terms that the node violates. If there is none, it reports
// a term of an existing Pod. Those terms are in no fixed order, so it picks by Pod name and then by term text.
func (f *podAntiAffinity) Filter(n *cluster.NodeInfo) *Reason {
	var firstPod *cluster.Placed
	var firstTerm *antiAffinityTerm
	for i := range f.terms {
		t := &f.terms[i]
		p := t.conflicts.In(n)
		if p == nil {
			continue
		}

		if !t.reason.Existing {
			return f.blockedBy(n, p, t)
		}
		if firstPod == nil || cmp.Or(cluster.ByName(p, firstPod), cmp.Compare(t.Text, firstTerm.Text)) < 0 {
			firstPod, firstTerm = p, t
		}
	}

	if firstPod == nil {
		return nil
	}
	return f.blockedBy(n, firstPod, firstTerm)
}

// blockedBy returns the reason for a conflict with p. If p is the only conflicting Pod, moving it
// is the fix.
func (f *podAntiAffinity) blockedBy(n *cluster.NodeInfo, p *cluster.Placed, t *antiAffinityTerm) *Reason {
	reason := t.reason
	reason.Blocking = p.Key()
	conflictsWithOtherPod := func(term antiAffinityTerm) bool { return !term.conflicts.Only(n, p) }
	reason.Alone = !slices.ContainsFunc(f.terms, conflictsWithOtherPod)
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
	// f.terms starts with the request's own terms, in the same order.
	for i, t := range f.Pod.RequiredAntiAffinity {
		if p.MatchedBy(t) {
			f.terms[i].conflicts.Add(p)
		}
	}
	for _, t := range f.termsAgainstRequest(p) {
		f.domainsForExistingTerm(t).Add(p)
	}
}

func (f *podAntiAffinity) RemovePod(p *cluster.Placed) {
	for _, t := range f.terms {
		t.conflicts.Drop(p)
	}
}

// Relax does nothing, because additional Pods never resolve an anti-affinity conflict.
func (f *podAntiAffinity) Relax([]*cluster.Placed) {}
