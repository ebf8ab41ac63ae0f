package surge

import (
	"fmt"
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// This file reports which nodes the placeholder Pod loses by requiring a node label. "The candidate" is
// the node to be drained. A placeholder requires a label either because the user listed it in
// Placeholder.Same, or because the evicted Pods need it (Placeholder.derivedTerms).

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
		return nil // there is no placeholder
	}

	// A label that only some terms use is a suggestion, which needs the candidate's value.
	derived := slices.DeleteFunc(keysOf(a.placeholder.derivedTerms), func(label string) bool {
		_, hasValue := a.candidate.Node.Labels[label]
		isRequired := len(filterTerms(a.placeholder.derivedTerms, func(key string) bool { return key == label })) > 0
		return !hasValue && !isRequired
	})
	labels := slices.Concat(a.placeholder.Same, derived)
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
	node := a.candidate.Node
	n := &Narrowing{Label: label, Value: node.Labels[label], Required: true}

	// Build one placeholder without the requirement.
	without := a.placeholder
	without.Same = slices.DeleteFunc(slices.Clone(without.Same), func(l string) bool { return l == label })
	without.derivedTerms = filterTerms(without.derivedTerms, func(key string) bool { return key != label })

	// Build another with it. a.placeholder already has a requirement that comes from the evicted Pods or from the
	// user. Only a suggestion has to be added.
	with := a.placeholder
	requirement := []v1.NodeSelectorTerm{termForLabels(node.Labels, label)}
	derived := filterTerms(with.derivedTerms, func(key string) bool { return key == label })
	requiredByPods := len(derived) > 0
	requiredByUser := slices.Contains(with.Same, label)
	if requiredByPods {
		requirement = derived
		n.Value = formatValues(derived)
	} else if !requiredByUser {
		n.Required = false
		with.Same = append(slices.Clone(with.Same), label)
	}

	fitWithout, err := a.nodesThatFit(&without)
	if err != nil {
		return nil, err
	}
	fitWith, err := a.nodesThatFit(&with)
	if err != nil {
		return nil, err
	}
	n.Hosts = len(fitWith)
	n.Excluded = slices.DeleteFunc(fitWithout, func(name string) bool {
		_, stillFits := slices.BinarySearch(fitWith, name)
		return stillFits
	})

	others := a.otherNodes()
	n.Of = len(others)
	qualifies := matcherOf(requirement)
	for _, other := range others {
		if qualifies(other) {
			n.Nodes++
		}
	}
	return n, nil
}

// nodesThatFit returns the sorted names of the nodes on which a placeholder can be scheduled.
func (a *auditor) nodesThatFit(p *Placeholder) ([]string, error) {
	_, request, err := a.placeholderRequest(a.report.Size().Reservation, p)
	if err != nil {
		return nil, err
	}
	return sortedCandidateNames(a.cordoned.Preview(request, placement.Options{})), nil
}
