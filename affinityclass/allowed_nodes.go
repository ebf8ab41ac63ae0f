package affinityclass

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/nodeset"
)

// AllowedNodes is the union of the classes that a tenant may use. Every Pod in the tenant's namespace must
// stay inside it, whatever created the Pod. An AllowedNodes is immutable and safe for concurrent use. The
// zero value contains no node.
type AllowedNodes struct {
	classes []*Class
	names   string             // the allowed classes, quoted and joined for messages
	nodes   func() nodeset.Set // union of the classes, compiled on first use
}

// NewAllowedNodes returns the nodes of the given classes. The names appear in messages and may include
// classes that do not exist.
func NewAllowedNodes(names []string, classes []*Class) AllowedNodes {
	return AllowedNodes{
		classes: classes,
		names:   quoteNames(names),
		nodes:   sync.OnceValue(func() nodeset.Set { return unionOfClasses(classes) }),
	}
}

// AsClass returns a class that has exactly these nodes, or nil if no class is allowed.
func (f AllowedNodes) AsClass() *Class {
	if len(f.classes) == 0 {
		return nil
	}
	union := &corev1.NodeSelector{}
	for _, class := range f.classes {
		union.NodeSelectorTerms = append(union.NodeSelectorTerms, class.scheduling.NodeAffinity.Required.NodeSelectorTerms...)
	}
	return classOfTerms(f.classes[0].name, union)
}

// Check returns a violation and true if the Pod can run outside the allowed nodes. Use NewChecker and Leaves to
// check classes as well.
func (f AllowedNodes) Check(pod Constraints) (Violation, bool) {
	asked := NewChecker(pod)
	return asked.Leaves(&f)
}

// Leaves returns a violation and true unless every node that the Pod allows provably belongs to one
// of the allowed classes. It does not allocate if the Pod's nodeSelector alone satisfies a class.
func (a *Checker) Leaves(f *AllowedNodes) (Violation, bool) {
	for _, class := range f.classes {
		if class.satisfiedByNodeSelector(a.pod) {
			return Violation{}, false
		}
	}

	v := Violation{Field: f.fieldToSet(), OutsideAllowed: true}
	allowsNoClass := f.names == ""
	if allowsNoClass {
		v.Message = "this namespace allows no AffinityClass, so no node is allowed"
		return v, true
	}

	switch answer := a.allowance.Subset(a.pod.allowedNodes(), f.nodes()).(type) {
	case nodeset.Inside:
		return Violation{}, false
	case nodeset.Outside:
		v.Message = fmt.Sprintf("a node with %s would be accepted by the Pod but is in none of the allowed classes: %s", answer.Witness, f.names)
	default: // neither could be proven
		v.Message = fmt.Sprintf("a node of one of the allowed classes is required (%s), %s", f.names, unprovenText)
	}
	return v, true
}

// fieldToSet returns the Pod field to name in a violation. A nodeSelector is enough if some class
// has no node affinity terms.
func (f AllowedNodes) fieldToSet() string {
	if slices.ContainsFunc(f.classes, func(c *Class) bool { return !c.HasTerms() }) {
		return NodeSelectorField
	}
	return NodeAffinityField
}

func unionOfClasses(classes []*Class) nodeset.Set {
	sets := make([]nodeset.Set, 0, len(classes))
	for _, class := range classes {
		sets = append(sets, class.nodes)
	}
	return nodeset.Union(sets...)
}

// satisfiedByNodeSelector reports whether the class has no terms and the Pod's nodeSelector has all
// its labels.
func (c *Class) satisfiedByNodeSelector(pod Constraints) bool {
	if c.HasTerms() {
		return false
	}
	for i := range c.pairs {
		if value, ok := pod.NodeSelector[c.pairs[i].key]; !ok || value != c.pairs[i].value {
			return false
		}
	}
	return true
}

func quoteNames(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = fmt.Sprintf("%q", name)
	}
	return strings.Join(quoted, ", ")
}
