package surge

import (
	"cmp"
	"fmt"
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
		for _, wanted := range a.requiredSelectors(a.Replacements.pod(pod), a.requests[i]) {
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
	a.tolerateDestinations()
}

// tolerateDestinations handles replacements that require other nodes than the candidate's kind, as
// they do after a class change. The placeholder then also tolerates the taints of each such node
// that accepts every replacement.
func (a *auditor) tolerateDestinations() {
	p := &a.placeholder
	if matchesAnyTerm(a.candidate.Node, p.derivedTerms) || len(p.derivedTerms) == 0 {
		return
	}
	nodes := a.otherNodes()
	slices.SortFunc(nodes, func(a, b *v1.Node) int { return cmp.Compare(a.Name, b.Name) })
	for _, node := range nodes {
		taints := p.Lasting(node.Spec.Taints)
		if !matchesAnyTerm(node, p.derivedTerms) || slices.ContainsFunc(a.requests, func(r *placement.Request) bool { return !r.Admits(taints) }) {
			continue
		}
		for _, taint := range taints {
			same := func(t v1.Taint) bool { return t.MatchTaint(&taint) && t.Value == taint.Value }
			if !slices.ContainsFunc(p.derivedTaints, same) && !slices.ContainsFunc(a.candidate.Node.Spec.Taints, same) {
				p.derivedTaints = append(p.derivedTaints, taint)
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

// Narrowing describes the effect of requiring the placeholder's node to have a label value.
type Narrowing struct {
	Label, Value string // the label and its allowed values
	Required     bool   // the placeholder already requires it; otherwise it is a suggestion
	// Excluded lists, sorted, the nodes that fit the placeholder only without this requirement.
	// Hosts is the number that still fit with it.
	Excluded []string
	Hosts    int
	Nodes    int // number of other nodes with that value
	Of       int // total number of other nodes
}

// Price describes the drawback of the requirement for display.
func (n *Narrowing) Price() string {
	return fmt.Sprintf("%d of %d other nodes qualify; a new node must have the same label, or the placeholder stays Pending", n.Nodes, n.Of)
}

// evaluateNarrowings reports on each label that the placeholder requires, and on the instance type
// as a suggestion.
func (a *auditor) evaluateNarrowings() error {
	if !a.report.Size().Reserves() {
		return nil
	}
	labels := slices.Concat(a.placeholder.Same, keysOf(a.placeholder.derivedTerms))
	if _, ok := a.candidate.Node.Labels[v1.LabelInstanceTypeStable]; ok {
		labels = append(labels, v1.LabelInstanceTypeStable)
	}
	slices.Sort(labels)
	for _, label := range slices.Compact(labels) {
		narrowing, err := a.evaluateNarrowing(label)
		if err != nil {
			return err
		}
		a.report.Narrowings = append(a.report.Narrowings, *narrowing)
	}
	return nil
}

// evaluateNarrowing compares the placeholder's nodes with and without the requirement on one label.
func (a *auditor) evaluateNarrowing(label string) (*Narrowing, error) {
	node, with, without := a.candidate.Node, a.placeholder, a.placeholder
	without.Same = slices.DeleteFunc(slices.Clone(without.Same), func(l string) bool { return l == label })
	without.derivedTerms = filterTerms(without.derivedTerms, func(key string) bool { return key != label })
	n := &Narrowing{Label: label, Value: node.Labels[label], Required: true}
	asked := []v1.NodeSelectorTerm{termForLabels(node.Labels, label)}
	if bound := filterTerms(with.derivedTerms, func(key string) bool { return key == label }); len(bound) > 0 {
		asked, n.Value = bound, formatValues(bound)
	} else if !slices.Contains(with.Same, label) {
		n.Required, with.Same = false, append(slices.Clone(with.Same), label)
	}
	before, err := a.nodesThatFit(&without)
	if err != nil {
		return nil, err
	}
	left, err := a.nodesThatFit(&with)
	if err != nil {
		return nil, err
	}
	n.Hosts = len(left)
	n.Excluded = slices.DeleteFunc(before, func(name string) bool {
		_, still := slices.BinarySearch(left, name)
		return still
	})
	others := a.otherNodes()
	n.Of = len(others)
	for _, other := range others {
		if matchesAnyTerm(other, asked) {
			n.Nodes++
		}
	}
	return n, nil
}

// nodesThatFit returns the nodes on which a placeholder can be scheduled.
func (a *auditor) nodesThatFit(p *Placeholder) ([]string, error) {
	_, request, err := a.placeholderRequest(a.report.Size().Reservation, p)
	if err != nil {
		return nil, err
	}
	return sortedCandidateNames(a.cordoned.Preview(request, placement.Options{})), nil
}
