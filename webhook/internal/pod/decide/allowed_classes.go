package decide

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

// The rule of allowed classes: in a restricted namespace, every node that a Pod's constraints allow must be in some class
// of the list of allowed classes.
//
// The allowed classes are in d.NamespacePolicy, which comes from Tenants and Namespaces alone. A Pod's annotations, owners and
// injection record can name or waive a class, but the Pod is still checked against the allowed nodes.

// checkAllowedClasses applies the rule of allowed classes. violated are the classes that the Pod fails to satisfy.
func checkAllowedClasses(d *gather.Description, constraints *affinityclass.Checker, violated []*affinityclass.Class) []Violation {
	if !d.NamespacePolicy.Restricted {
		return nil
	}

	// The kubelet never checks a mirror Pod's constraints (see its HandlePodAdditions), so such a Pod could
	// occupy any node for as long as a finalizer keeps it. A node's own mirror Pods do not get here.
	if d.MarkedAsMirror() {
		return []Violation{{Rule: MirrorAnnotation}}
	}

	// Forbidden can also have a class that the list of allowed classes permits, if it is exclusive and was not granted to the
	// namespace. Such a class is not an UnlistedClass.
	for _, name := range d.Forbidden {
		if !d.NamespacePolicy.Allows(name) {
			return []Violation{{Rule: UnlistedClass, Class: name}}
		}
	}

	if satisfiesAllowedClass(d, violated) {
		return nil
	}
	if proof, leaves := constraints.Leaves(&d.NamespacePolicy.AllowedNodes); leaves {
		return []Violation{{Rule: OutsideAllowed, Proof: proof}}
	}
	return nil
}

// satisfiesAllowedClass reports whether the class rule has already proven that the Pod is inside the allowed nodes.
func satisfiesAllowedClass(d *gather.Description, violated []*affinityclass.Class) bool {
	// The Pod may have passed the class rule through a former class, which need not be allowed, and which a
	// forged record can name.
	if len(d.Classes.Former) > 0 {
		return false
	}
	return slices.ContainsFunc(d.Compiled, func(class *affinityclass.Class) bool {
		return d.NamespacePolicy.Allows(class.Name()) && !slices.Contains(violated, class)
	})
}
