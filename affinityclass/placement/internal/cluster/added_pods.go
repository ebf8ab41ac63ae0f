package cluster

import "github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"

// addedPods holds the Pods that were placed in an overlay, including those that were evicted again. Its
// indexes keep the cost of placing many Pods from growing with the square of their number.
type addedPods struct {
	all         []*Placed
	byNamespace map[string][]*Placed
	bySlot      map[int32][]*Placed

	// terms holds their affinity terms by the namespace that they select Pods in, or else under anyNamespace.
	terms map[string][]addedTerm

	// A list with at least minIndexed entries gets a label index on first use. podIndexes has the keys of byNamespace,
	// and anyNamespace for the field all. termIndexes has the keys of terms.
	podIndexes  map[string]*labelIndex[*Placed]
	termIndexes map[string]*termIndex[addedTerm]
}

type addedTerm struct {
	*sharedTerm
	pod *Placed
}

const anyNamespace = "*"

func (a *addedPods) add(p *Placed) {
	a.index(p)
	a.bySlot[p.Node.Slot] = append(a.bySlot[p.Node.Slot], p)
}

// index is the part of add that does not depend on the Pod's node.
func (a *addedPods) index(p *Placed) {
	if a.byNamespace == nil {
		*a = addedPods{byNamespace: map[string][]*Placed{}, bySlot: map[int32][]*Placed{}, terms: map[string][]addedTerm{}}
		a.resetIndexes()
	}
	namespace := p.Group.In.Name
	a.all = append(a.all, p)
	a.byNamespace[namespace] = append(a.byNamespace[namespace], p)
	for _, t := range p.Extra.Terms {
		selected := selectedNamespace(t.Term)
		a.terms[selected] = append(a.terms[selected], addedTerm{t, p})
	}
}

func (a *addedPods) resetIndexes() {
	a.podIndexes, a.termIndexes = map[string]*labelIndex[*Placed]{}, map[string]*termIndex[addedTerm]{}
}

// candidatesFor returns the Pods that a term may match.
func (a *addedPods) candidatesFor(t *podinfo.Term) []*Placed {
	namespace, pods := selectedNamespace(t), a.all
	if namespace != anyNamespace {
		pods = a.byNamespace[namespace]
	}
	if len(pods) < minIndexed {
		return pods
	}
	return ensureEntry(a.podIndexes, namespace).candidates(pods, t.Selector)
}

// eachTermFor calls f for the terms that may match a Pod.
func (a *addedPods) eachTermFor(r *podinfo.PodInfo, f func(addedTerm)) {
	for _, selected := range []string{r.Object.Namespace, anyNamespace} {
		terms := a.terms[selected]
		if len(terms) >= minIndexed {
			ensureEntry(a.termIndexes, selected).eachCandidate(terms, r.Labels, f)
			continue
		}
		for _, t := range terms {
			f(t)
		}
	}
}

// selectedNamespace returns the only namespace in which a term selects Pods, or anyNamespace.
func selectedNamespace(t *podinfo.Term) string {
	if t.NamespaceSelector == nil && len(t.Namespaces) == 1 {
		return t.Namespaces[0]
	}
	return anyNamespace
}
