package advise

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
)

// This file writes the fixes for a Pod that asks for the nodes of an exclusive class, which are reserved for other
// namespaces. Either the Pod stops asking, or an admin grants the class.

// grant returns the fix that grants an exclusive class to the Pod's namespace. There are two ways:
//
//   - classref.Grant lists the namespace in the class. This is the narrower grant, so it is preferred. It does not
//     add an allowed class, so it helps only if the allowed nodes already include nodes of the class.
//   - classref.Allow adds the class to the namespace's list of allowed classes.
func (a *adviser) grant(class string) fix.Fix {
	if a.NamespacePolicy.Allows(class) || a.allowsNodeOf(class) {
		return classref.Grant(a.Namespace, class)
	}

	allow := classref.Allow(a.Namespace, class, a.NamespacePolicy)
	if a.NamespacePolicy.SelfRestricted { // a list of allowed classes that a tenant wrote for itself grants nothing, so both are needed
		allow.Also = a.Namespace + " to the class's " + classref.GrantField
	}
	return allow
}

// leaveOrGrant returns the two ways out for a Pod that asks for the nodes of a class which is reserved for others.
func (a *adviser) leaveOrGrant(class string) []fix.Fix {
	return append(a.leavePool(class), a.grant(class))
}

// leavePool returns the fix with which a Pod stops asking for the nodes of an exclusive class, or nil if none is known.
// It has no patch, because only the author knows whether the program can run on other nodes.
func (a *adviser) leavePool(name string) []fix.Fix {
	// If the Pod asks through its class, no edit of its own constraints helps. The separate review for reserved nodes
	// resolves no classes, so it shows only the class that is named.
	if a.Owners.Named().Class == name || slices.Contains(a.Classes.Names, name) {
		return a.replaceClass(name)
	}
	if a.reserverOfAllNodes() != nil {
		return a.replaceClass(a.Compiled[len(a.Compiled)-1].Name())
	}

	if a.describeRuntimeClassRequest(name) != "" { // to remove the RuntimeClass would take the Pod out of its sandbox
		f := fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: "name that one", Field: a.workload.Path("spec.runtimeClassName")}.If("if another RuntimeClass suits it")
		return []fix.Fix{a.thenRecreateGatedPod(a.workload.Edit(f, nil))}
	}

	var requests []string
	field := affinityclass.TolerationsField
	asked := affinityclass.NewChecker(a.written.Spec.Constraints)
	if class, err := a.Caches.Policy.Class(name); err == nil && len(asked.Violations(class)) == 0 {
		requests = append(requests, "selector")
		field = affinityclass.NodeSelectorField
	}
	reachesClass := func(v decide.Violation) bool { return v.Class == name }
	if slices.ContainsFunc(decide.ReachedReservations(a.Description, a.written.Spec.Tolerations), reachesClass) {
		requests = append(requests, "toleration")
	}
	if len(requests) == 0 {
		return nil
	}

	f := fixbuilder.LeavePool(requests, a.devices(), a.workload.Path(field))
	return []fix.Fix{a.thenRecreateGatedPod(a.workload.Edit(f, nil))}
}

// replaceClass returns the fix that names another class instead of one whose nodes the Pod may not use. It returns nil if
// the namespace may use no class.
func (a *adviser) replaceClass(old string) []fix.Fix {
	usable := a.usableClasses()
	if len(usable) == 0 {
		return nil
	}
	return []fix.Fix{a.namingWorkload().ReplaceClass(a.exampleNaming(usable[0], old))}
}

// allowsNodeOf reports whether a known node of a class is also in an allowed class.
func (a *adviser) allowsNodeOf(name string) bool {
	class, err := a.Policy.Class(name)
	if err != nil {
		return false
	}
	allowed := a.Policy.ExistingClasses(a.NamespacePolicy.Allowed)
	return slices.ContainsFunc(a.nodes(), func(node *corev1.Node) bool {
		return class.Has(node) && slices.ContainsFunc(allowed, func(other *affinityclass.Class) bool { return other.Has(node) })
	})
}
