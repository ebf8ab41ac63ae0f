package affinityclass

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/nodeset"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// This file checks that a Pod stays off the nodes of an exclusive class. A Checker holds the Pod under check.

// TolerationsField is the Pod field that a violation of an exclusive class names.
const TolerationsField = "spec.tolerations"

// ExclusiveTaints returns the taints that reserve the class's nodes, or nil if the class is not
// exclusive. The caller must not modify them.
func (c *Class) ExclusiveTaints() []v1alpha1.ExclusiveTaint { return c.exclusive }

// Grants reports whether spec.exclusive.namespaces lists the namespace, by name or by prefix. A list of allowed classes
// can also grant the class; policy.NamespacePolicy.Grants considers both.
func (c *Class) Grants(namespace string) bool {
	if _, found := slices.BinarySearch(c.granted, namespace); found {
		return true
	}
	return slices.ContainsFunc(c.grantedPrefixes, func(prefix string) bool { return strings.HasPrefix(namespace, prefix) })
}

// namespacePrefixes returns "preview-" for each entry such as "preview-*".
func namespacePrefixes(entries []string) (prefixes []string) {
	for _, entry := range entries {
		if strings.HasSuffix(entry, "-*") {
			prefixes = append(prefixes, strings.TrimSuffix(entry, "*"))
		}
	}
	return prefixes
}

// ReachedClasses returns those of the exclusive classes whose reserved nodes a Pod with these constraints and
// tolerations could be scheduled on.
func (c Constraints) ReachedClasses(exclusive []*Class, tolerations []corev1.Toleration) (reached []*Class) {
	checker := NewChecker(c)
	for _, class := range exclusive {
		if _, reaches := checker.ReachesReserved(class, tolerations); reaches {
			reached = append(reached, class)
		}
	}
	return reached
}

// ReachesReserved returns a violation and true if the Pod can be scheduled on the reserved nodes of an exclusive
// class: it tolerates one of the class's taints, and does not provably avoid the class's nodes. One
// taint is enough, because a node may lack the others.
func (a *Checker) ReachesReserved(c *Class, tolerations []corev1.Toleration) (Violation, bool) {
	for i, taint := range c.exclusive {
		tolerated := slices.ContainsFunc(tolerations, func(t corev1.Toleration) bool { return mayTolerate(t, taint) })
		if !tolerated {
			continue
		}
		if a.Avoids(c) {
			return Violation{}, false // whichever other taints it tolerates
		}
		return Violation{Class: c.name, Field: TolerationsField, Message: c.intrusions[i]}, true
	}
	return Violation{}, false
}

// mayTolerate reports whether a toleration tolerates some taint that matches the given one. The
// numeric operators Lt and Gt count as tolerating any value. An exclusive taint without a value stands for
// every value of its key, so the value of the toleration does not matter then.
func mayTolerate(t corev1.Toleration, taint v1alpha1.ExclusiveTaint) bool {
	matchesEffect := t.Effect == "" || t.Effect == taint.Effect
	matchesKey := t.Key == "" || t.Key == taint.Key
	matchesValue := !comparesValue(t.Operator) || taint.Value == "" || t.Value == taint.Value
	return matchesEffect && matchesKey && matchesValue
}

// comparesValue reports whether the operator is Equal, which is also the default.
func comparesValue(operator corev1.TolerationOperator) bool {
	return operator == "" || operator == corev1.TolerationOpEqual
}

// Avoids reports whether the Pod's constraints provably match no node of the class.
func (a *Checker) Avoids(c *Class) bool {
	// Two different values for one label exclude each other, which needs no proof.
	for _, p := range c.pairs {
		if value, ok := a.pod.NodeSelector[p.key]; ok && value != p.value {
			return true
		}
	}

	if a.isDisjoint == nil {
		a.isDisjoint = nodeset.DisjointFrom(a.pod.allowedNodes())
	}
	return a.isDisjoint(c.nodes)
}
