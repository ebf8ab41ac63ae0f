// Package nodelimit describes the nodes to which the policy limits a Pod.
package nodelimit

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Limit is the set of nodes to which the policy limits a Pod. The zero value is no limit.
type Limit struct {
	Classes []*affinityclass.Class
	// ByNamespace is false if Classes are the Pod's own classes. A node must then be in all of them.
	// It is true if the Pod has no class, and Classes are those that its namespace allows. A node must then be in
	// any one of them.
	ByNamespace bool
}

// Of returns the nodes that a Pod may use, given the verdict of admission on it. If the Pod's HelmRelease is changing
// its class, the result holds once that change has finished.
func Of(policies *policy.Snapshot, namespace string, v *review.Verdict) Limit {
	switch v.Reason {
	case review.MirrorPod:
		return Limit{}
	case review.Exempt:
		// An exemption lifts the limit, unless the Pod's release names a class that it has not received yet. Once
		// it does, its chart may limit the Pod to that class.
		awaitsClass := v.Facts.Release != nil && policy.Underived(v.Facts.Release)
		if !awaitsClass {
			return Limit{}
		}
	}

	// ExistingClasses leaves out a class that is missing or invalid.
	if len(v.Facts.Classes) > 0 {
		return Limit{Classes: policies.ExistingClasses(v.Facts.Classes)}
	}
	if nsPolicy := policies.NamespacePolicy(namespace); nsPolicy.Restricted {
		return Limit{Classes: policies.ExistingClasses(nsPolicy.Allowed), ByNamespace: true}
	}
	return Limit{}
}

// HasClasses reports whether any class limits the Pod.
func (l Limit) HasClasses() bool { return len(l.Classes) > 0 }

// Has reports whether a node is inside the limit.
func (l Limit) Has(node *corev1.Node) bool {
	return l.isMet(func(class *affinityclass.Class) bool { return class.Has(node) })
}

// Confines reports whether the constraints of a Pod show that it stays inside the limit. With ByNamespace, they must satisfy
// a single class.
func (l Limit) Confines(pod *corev1.Pod) bool {
	return l.isMet(func(class *affinityclass.Class) bool {
		return len(class.Check(affinityclass.ConstraintsOf(&pod.Spec))) == 0
	})
}

// isMet reports whether a test holds for any class if ByNamespace is set, or else for all classes.
func (l Limit) isMet(by func(*affinityclass.Class) bool) bool {
	if l.ByNamespace {
		return slices.ContainsFunc(l.Classes, by)
	}
	return !slices.ContainsFunc(l.Classes, func(class *affinityclass.Class) bool { return !by(class) })
}

// ScalesFromZero reports whether an autoscaler adds nodes to the limit.
func (l Limit) ScalesFromZero() bool {
	return slices.ContainsFunc(l.Classes, (*affinityclass.Class).ScalesFromZero)
}

// SpreadsOver reports whether a class asks for a spread over a topology key.
func (l Limit) SpreadsOver(key string) bool {
	for _, class := range l.Classes {
		for _, spread := range class.Scheduling().TopologySpread {
			if spread.TopologyKey == key {
				return true
			}
		}
	}
	return false
}

// Conflict reports whether no node inside the limit can mount the bound volume of a claim. conflict is meaningful
// only if found is true.
func (l Limit) Conflict(claim string, bound *corev1.PersistentVolume, nodes []*corev1.Node) (conflict volume.Conflict, found bool) {
	if !l.ByNamespace {
		return volume.Check(claim, bound, nodes, l.Classes...)
	}

	// A namespace allows any of its classes, so the volume must conflict with all of them. The result is the
	// conflict with the last class, with the names of all classes.
	var names []string
	for _, class := range l.Classes {
		conflict, found = volume.Check(claim, bound, nodes, class)
		if !found {
			break
		}
		names = append(names, class.Name())
	}
	conflict.Classes = names
	return conflict, found
}

func (l Limit) String() string {
	names := make([]string, len(l.Classes))
	for i, class := range l.Classes {
		names[i] = fmt.Sprintf("%q", class.Name())
	}
	if l.ByNamespace {
		return "the allowed class " + strings.Join(names, " or ")
	}
	return "class " + strings.Join(names, " and ")
}

// Selector returns the node constraints that put a node inside the limit.
func (l Limit) Selector() string {
	var all []string
	for _, class := range l.Classes {
		all = append(all, class.String())
		if l.ByNamespace { // one of its classes is enough
			break
		}
	}
	return strings.Join(all, " and ")
}
