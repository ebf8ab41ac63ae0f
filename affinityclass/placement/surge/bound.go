package surge

import (
	"maps"
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// constrainPlaceholder restricts the placeholder to nodes where the evicted Pods can run. For
// example, capacity in another zone than their volumes is useless to them.
//
// It skips labels that identify the candidate itself, and constraints that neither another node nor
// a new one satisfies. Those would leave the placeholder pending and reserve nothing for the other
// Pods. The report lists the affected Pods as refused.
func (a *auditor) constrainPlaceholder() {
	if a.placeholder.Free {
		return
	}
	a.report.Bound = map[string]types.NamespacedName{}
	hosts := append(a.otherNodes(), a.newNodeLike(a.candidate.Node))
	shared := func(key string) bool { return key != v1.LabelHostname && !identifiesNode(a.candidate.Node, key) }
	for i, pod := range a.leaving {
		for _, wanted := range a.requiredSelectors(pod, a.requests[i]) {
			terms := filterTerms(wanted.NodeSelectorTerms, shared)
			both := intersectTerms(a.placeholder.derivedTerms, terms)
			if len(both) > maxPlaceholderTerms || !slices.ContainsFunc(hosts, func(n *v1.Node) bool { return matchesAnyTerm(n, both) }) {
				continue
			}
			a.placeholder.derivedTerms = both
			for _, key := range keysOf(terms) {
				if _, known := a.report.Bound[key]; !known {
					a.report.Bound[key] = keyOf(pod)
				}
			}
		}
	}
}

// maxPlaceholderTerms limits the placeholder's node selector terms, which multiply when several
// Pods each have alternatives.
const maxPlaceholderTerms = 16

// otherNodes returns all nodes except the candidate.
func (a *auditor) otherNodes() []*v1.Node {
	var hosts []*v1.Node
	for name, node := range a.Survey.nodes {
		if name != a.candidate.Node.Name {
			hosts = append(hosts, node)
		}
	}
	return hosts
}

// requiredSelectors returns the selectors that a Pod's node must match: its own, its class's, and
// those of its volumes and devices.
func (a *auditor) requiredSelectors(pod *v1.Pod, request *placement.Request) []*v1.NodeSelector {
	var all []*v1.NodeSelector
	if labels := pod.Spec.NodeSelector; len(labels) > 0 {
		term := termForLabels(labels, slices.Sorted(maps.Keys(labels))...)
		all = append(all, &v1.NodeSelector{NodeSelectorTerms: []v1.NodeSelectorTerm{term}})
	}
	if of := pod.Spec.Affinity; of != nil && of.NodeAffinity != nil && of.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution != nil {
		all = append(all, of.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution)
	}
	if a.ClassOf != nil {
		if class := a.ClassOf(pod); class != nil {
			all = append(all, class)
		}
	}
	return append(all, a.drained.Reaching(request, a.candidate.Node.Name)...)
}
