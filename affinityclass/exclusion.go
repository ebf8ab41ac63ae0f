package affinityclass

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/nodeset"
)

// Exclude returns a class that has exactly the nodes outside the given classes. Injecting it keeps a Pod off their
// nodes. The error names the limit that prevents such a class. policy.Snapshot.Exclusion caches the result.
func Exclude(classes ...*Class) (*Class, error) {
	var sets []nodeset.Set
	for _, class := range classes {
		if !class.Excludable() {
			return nil, fmt.Errorf("class %q uses Gt or Lt, which have no opposite", class.name)
		}
		sets = append(sets, class.nodes)
	}

	selector, ok := nodeset.Complement(MaxInjectedTerms, sets...)
	if !ok {
		return nil, fmt.Errorf("excluding them exceeds the limit of %d node affinity terms", MaxInjectedTerms)
	}
	if selector == nil {
		return &Class{}, nil // no node can be in the classes
	}
	return classOfTerms(classes[0].name, selector), nil
}

// Excludable reports whether node affinity can express the nodes outside the class. It cannot if the class uses the
// operator Gt or Lt.
func (c *Class) Excludable() bool {
	isNumeric := func(r corev1.NodeSelectorRequirement) bool {
		return r.Operator == corev1.NodeSelectorOpGt || r.Operator == corev1.NodeSelectorOpLt
	}
	return c.selector == nil || !slices.ContainsFunc(c.selector.NodeSelectorTerms, func(term corev1.NodeSelectorTerm) bool {
		return slices.ContainsFunc(term.MatchExpressions, isNumeric)
	})
}
