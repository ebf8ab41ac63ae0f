package surge

import (
	"cmp"
	"maps"
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// This file adds scheduling constraints to the placeholder Pod, which reserves capacity before a
// drain. "The candidate" is the node to be drained.

// constrainPlaceholder restricts the placeholder to nodes where the evicted Pods can run. For
// example, capacity in another zone than their volumes is useless to them.
//
// It skips labels that identify the candidate itself, and constraints that no node satisfies whose
// taints the placeholder may tolerate. Those would leave the placeholder pending and reserve nothing
// for the other Pods. The report lists the affected Pods as refused.
//
// It stores the constraints in a.placeholder, and records in Report.Bound which Pod needs each label.
// The Pods are taken in order, so if two of them need different nodes, the first one wins.
func (a *auditor) constrainPlaceholder() {
	// A taint that was added after the Pods started must keep the placeholder off the other nodes that have it, too.
	for _, taint := range a.candidate.Node.Spec.Taints {
		tolerates := func(r *placement.Request) bool { return r.Admits([]v1.Taint{taint}) }
		if !slices.ContainsFunc(a.requests, tolerates) {
			a.placeholder.closedTaints = append(a.placeholder.closedTaints, taint)
		}
	}

	// The user has turned off the derived constraints.
	if a.placeholder.Free {
		return
	}

	a.report.Bound = map[string]types.NamespacedName{}
	// The placeholder may run on another node, or on a new node of the candidate's type.
	nodes := slices.DeleteFunc(a.otherNodes(), func(node *v1.Node) bool { return !a.mayTolerate(node) })
	nodes = append(nodes, a.newNodeLike(a.candidate.Node))
	otherNodesMayShare := func(key string) bool { return key != v1.LabelHostname && !identifiesNode(a.candidate.Node, key) }

	for i, pod := range a.leaving {
		for _, selector := range a.requiredSelectors(a.Replacements.pod(pod), a.requests[i]) {
			terms := filterTerms(selector.NodeSelectorTerms, otherNodesMayShare)
			combined := intersectTerms(a.placeholder.derivedTerms, terms)
			if len(combined) > maxPlaceholderTerms {
				continue
			}
			if !slices.ContainsFunc(nodes, matcherOf(combined)) {
				continue
			}

			a.placeholder.derivedTerms = combined
			for _, key := range keysOf(terms) {
				if _, known := a.report.Bound[key]; !known {
					a.report.Bound[key] = keyOf(pod)
				}
			}
		}
	}

	a.tolerateDestinations()
}

// tolerateDestinations handles the case in which the derived constraints exclude the candidate, as
// they do after a class change. The placeholder normally tolerates only the candidate's taints, so it
// might be unable to use the nodes that it now requires. This function adds to derivedTaints the
// permanent taints of each such node, provided that the placeholder may tolerate them.
func (a *auditor) tolerateDestinations() {
	p := &a.placeholder
	isConstrained := len(p.derivedTerms) > 0
	isAllowed := matcherOf(p.derivedTerms)
	excludesCandidate := isConstrained && !isAllowed(a.candidate.Node)
	if !excludesCandidate {
		return
	}

	nodes := a.otherNodes()
	slices.SortFunc(nodes, func(x, y *v1.Node) int { return cmp.Compare(x.Name, y.Name) })
	for _, node := range nodes {
		if !isAllowed(node) || !a.mayTolerate(node) {
			continue
		}

		// Add the taints that the placeholder does not tolerate yet.
		for _, taint := range p.Lasting(node.Spec.Taints) {
			if !containsTaint(p.derivedTaints, taint) && !containsTaint(a.candidate.Node.Spec.Taints, taint) {
				p.derivedTaints = append(p.derivedTaints, taint)
			}
		}
	}
}

// mayTolerate reports whether the placeholder may tolerate all permanent taints of a node. It keeps those of the
// candidate that some replacement tolerates. Every replacement must tolerate any other taint, or the placeholder
// would reserve room that a Pod cannot use.
func (a *auditor) mayTolerate(node *v1.Node) bool {
	for _, taint := range a.placeholder.Lasting(node.Spec.Taints) {
		isKept := containsTaint(a.candidate.Node.Spec.Taints, taint) && !containsTaint(a.placeholder.closedTaints, taint)
		lacksToleration := func(r *placement.Request) bool { return !r.Admits([]v1.Taint{taint}) }
		if !isKept && slices.ContainsFunc(a.requests, lacksToleration) {
			return false
		}
	}
	return true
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
	if affinity := pod.Spec.Affinity; affinity != nil && affinity.NodeAffinity != nil {
		if required := affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution; required != nil {
			all = append(all, required)
		}
	}
	if a.ClassOf != nil {
		if class := a.ClassOf(pod); class != nil {
			all = append(all, class)
		}
	}

	// Reaching returns the selectors of the Pod's bound volumes and allocated devices.
	return append(all, a.drained.Reaching(request, a.candidate.Node.Name)...)
}
