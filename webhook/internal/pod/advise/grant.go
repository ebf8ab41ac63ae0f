package advise

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/classref"
	"github.com/cozystack/affinityclass/webhook/internal/lookup"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

// This file writes the fix that lets a Pod use the nodes of an exclusive class.

// grant returns the fix that grants an exclusive class to the Pod's namespace. There are two ways:
//
//   - classref.Grant lists the namespace in the class. This is the narrower grant, so it is preferred. It does not
//     widen the namespace's fence, so it helps only if the fence already has nodes of the class.
//   - classref.Allow adds the class to the namespace's allow-list.
func (a *adviser) grant(class string) fix.Fix {
	if a.Tenancy.Allows(class) || a.fenceHasNodeOf(class) {
		return classref.Grant(a.Namespace, class)
	}

	allow := classref.Allow(a.Namespace, class, a.Tenancy)
	if a.Tenancy.SelfRestricted { // an allow-list that a tenant wrote for itself grants nothing, so both are needed
		allow.Text += ", and " + a.Namespace + " to the class's " + classref.GrantField
	}
	return allow
}

// grantOrLeave returns the fixes for a Pod that seems to need the nodes of an exclusive class. A message shows
// only the first fix, so that fix also names the alternative.
func (a *adviser) grantOrLeave(class string) []fix.Fix {
	grant := a.grant(class)
	reachesClass := func(v decide.Violation) bool { return v.Class == class }
	hasOwnToleration := slices.ContainsFunc(decide.ReachedReservations(a.Description, a.written.Spec.Tolerations), reachesClass)

	// Kubernetes forbids removing a toleration from an existing Pod, and a Pod that names the class would still violate it.
	removalHelps := hasOwnToleration && a.Kind != gather.GateRemoval && a.Owners.Named().Class != class
	if removalHelps && grant.Kind == fix.GrantClass {
		grant.Text += ", or else stop asking for those nodes"
	}
	return []fix.Fix{grant}
}

// fenceHasNodeOf reports whether a known node of a class is also in an allowed class.
func (a *adviser) fenceHasNodeOf(name string) bool {
	class, err := a.Policy.Class(name)
	if err != nil {
		return false
	}
	allowed := lookup.ExistingClasses(a.Policy, a.Tenancy.Allowed)
	return slices.ContainsFunc(a.nodes(), func(node *corev1.Node) bool {
		return class.Has(node) && slices.ContainsFunc(allowed, func(other *affinityclass.Class) bool { return other.Has(node) })
	})
}
