package surge

import (
	"fmt"
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// Narrowing is what it would change to require hosts to share a label's value with
// the candidate, and what that costs.
type Narrowing struct {
	Label, Value string // the values that a host may have
	Required     bool   // asked for already; else it is a suggestion
	// Excluded are the absorbing hosts that it takes away, sorted, and Hosts those that are
	// left of them.
	Excluded []string
	Hosts    int
	Nodes    int // other nodes with that value
	Of       int // other nodes
}

// Price says what the requirement costs.
func (n *Narrowing) Price() string {
	return fmt.Sprintf("%d of %d other nodes qualify, and a new node must be of the same: when that is short, no other is taken instead", n.Nodes, n.Of)
}

// narrow weighs the labels that are required, and the instance type when it is
// not.
func (a *audit) narrow() error {
	if !a.report.Size().Reserves() {
		return nil
	}
	labels := slices.Concat(a.placeholder.Same, keysOf(a.placeholder.within))
	if _, ok := a.candidate.Node.Labels[v1.LabelInstanceTypeStable]; ok {
		labels = append(labels, v1.LabelInstanceTypeStable)
	}
	slices.Sort(labels)
	for _, label := range slices.Compact(labels) {
		narrowing, err := a.narrowing(label)
		if err != nil {
			return err
		}
		a.report.Narrowings = append(a.report.Narrowings, *narrowing)
	}
	return nil
}

// narrowing weighs a label beside all else that is required.
func (a *audit) narrowing(label string) (*Narrowing, error) {
	node, with, without := a.candidate.Node, a.placeholder, a.placeholder
	without.Same = slices.DeleteFunc(slices.Clone(without.Same), func(l string) bool { return l == label })
	without.within = only(without.within, func(key string) bool { return key != label })
	n := &Narrowing{Label: label, Value: node.Labels[label], Required: true}
	asked := []v1.NodeSelectorTerm{sameAs(node.Labels, label)}
	if bound := only(with.within, func(key string) bool { return key == label }); len(bound) > 0 {
		asked, n.Value = bound, valuesOf(bound)
	} else if !slices.Contains(with.Same, label) {
		n.Required, with.Same = false, append(slices.Clone(with.Same), label)
	}
	before, err := a.absorbing(&without)
	if err != nil {
		return nil, err
	}
	left, err := a.absorbing(&with)
	if err != nil {
		return nil, err
	}
	n.Hosts = len(left)
	n.Excluded = slices.DeleteFunc(before, func(name string) bool {
		_, still := slices.BinarySearch(left, name)
		return still
	})
	others := a.others()
	n.Of = len(others)
	for _, other := range others {
		if meets(other, asked) {
			n.Nodes++
		}
	}
	return n, nil
}

// absorbing are the nodes that could take a placeholder.
func (a *audit) absorbing(p *Placeholder) ([]string, error) {
	_, request, err := a.request(a.report.Size().Reservation, p)
	if err != nil {
		return nil, err
	}
	return candidates(a.cordoned.Preview(request, placement.Options{})), nil
}
