package cluster

import "slices"

// TermPartners indexes Pods without a node by their labels and terms. The zero value is empty.
type TermPartners struct{ pods addedPods }

// Add adds a result of Overlay.Assumed.
func (x *TermPartners) Add(p *Placed) { x.pods.index(p) }

// EachCandidate calls f at least once for each Pod that a required term or spread constraint of the request matches, and
// for each whose required anti-affinity matches the request. It may call f for other Pods too.
func (x *TermPartners) EachCandidate(c *Cycle, f func(*Placed)) {
	const hard = true
	terms := slices.Concat(c.Pod.RequiredAffinity, c.Pod.RequiredAntiAffinity)
	for _, constraint := range c.Constraints(hard) {
		terms = append(terms, c.SpreadTerm(constraint))
	}
	for _, t := range terms {
		for _, p := range x.pods.candidatesFor(t) {
			f(p)
		}
	}

	x.pods.eachTermFor(c.Pod, func(t addedTerm) {
		if t.Refuses() {
			f(t.pod)
		}
	})
}
