package surge

import (
	"maps"
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// bind has the placeholder go where the Pods may go: a host in another zone than their
// volumes reserves nothing for them. A label that tells the candidate from all other nodes is
// not asked, nor what neither another node nor a new one meets: the placeholder would wait
// for ever, and the other Pods with it. The hosts that refuse such a Pod are named.
func (a *audit) bind() {
	if a.placeholder.Free {
		return
	}
	a.report.Bound = map[string]types.NamespacedName{}
	hosts := append(a.others(), a.added(a.candidate.Node))
	shared := func(key string) bool { return key != v1.LabelHostname && !naming(a.candidate.Node, key) }
	for i, pod := range a.leaving {
		for _, wanted := range a.wanted(pod, a.requests[i]) {
			terms := only(wanted.NodeSelectorTerms, shared)
			both := conjunction(a.placeholder.within, terms)
			if len(both) > mostTerms || !slices.ContainsFunc(hosts, func(n *v1.Node) bool { return meets(n, both) }) {
				continue
			}
			a.placeholder.within = both
			for _, key := range keysOf(terms) {
				if _, known := a.report.Bound[key]; !known {
					a.report.Bound[key] = keyOf(pod)
				}
			}
		}
	}
}

// mostTerms is how many alternatives a placeholder may have: Pods that each name several
// multiply them.
const mostTerms = 16

// others are the nodes beside the candidate.
func (a *audit) others() []*v1.Node {
	var hosts []*v1.Node
	for name, node := range a.Survey.nodes {
		if name != a.candidate.Node.Name {
			hosts = append(hosts, node)
		}
	}
	return hosts
}

// wanted is what a node has to match for a Pod: its own terms, those of its class, and
// those of its volumes.
func (a *audit) wanted(pod *v1.Pod, request *placement.Request) []*v1.NodeSelector {
	var all []*v1.NodeSelector
	if labels := pod.Spec.NodeSelector; len(labels) > 0 {
		term := sameAs(labels, slices.Sorted(maps.Keys(labels))...)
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
