package advise

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
)

// This file finds out which reserved pool a Pod asks for, and what asks for it. Pools can share a taint, so one
// toleration can reach several. A denial that named the wrong one would advise an admin to open that pool.

// findAskedPool returns the index of the violation whose reserved class the Pod asks for most clearly. Of equal ones,
// it returns the first.
func (a *adviser) findAskedPool(violations []decide.Violation) int {
	if len(violations) == 1 || a.isLarge() {
		return 0
	}

	asked := affinityclass.NewChecker(a.Pod.Spec.Constraints)
	matcher := matcherFor(a.Description)
	reserverOfClass := a.reserverOfAllNodes()
	strongestFirst := []func(*affinityclass.Class) bool{
		func(pool *affinityclass.Class) bool { return len(asked.Violations(pool)) == 0 }, // it selects no other node
		func(pool *affinityclass.Class) bool { return pool == reserverOfClass },
		func(pool *affinityclass.Class) bool {
			return slices.ContainsFunc(a.nodes(), func(node *corev1.Node) bool { return pool.Has(node) && matcher.match(node) == noMismatch })
		},
	}

	for _, asksFor := range strongestFirst {
		at := slices.IndexFunc(violations, func(v decide.Violation) bool {
			pool := a.reservedClass(v.Class)
			return v.Rule == decide.ReservedTaint && pool != nil && asksFor(pool)
		})
		if at >= 0 {
			return at
		}
	}
	return 0
}

// reservedClass returns a class whose nodes are reserved for other namespaces, or nil if the name is that of no such class.
func (a *adviser) reservedClass(name string) *affinityclass.Class {
	if at := slices.IndexFunc(a.Reserved, func(class *affinityclass.Class) bool { return class.Name() == name }); at >= 0 {
		return a.Reserved[at]
	}
	return nil
}

// selectsOwnPool reports whether the Pod selects only nodes that are reserved for its own namespace.
func (a *adviser) selectsOwnPool() bool {
	asked := affinityclass.NewChecker(a.Pod.Spec.Constraints)
	return slices.ContainsFunc(a.Caches.Policy.Exclusive(), func(pool *affinityclass.Class) bool {
		return a.reservedClass(pool.Name()) == nil && len(asked.Violations(pool)) == 0
	})
}

// describeRuntimeClassRequest says how the Pod's RuntimeClass asks for a reserved pool, in words that the name of the pool
// can follow. It returns "" if the RuntimeClass neither selects the pool nor names one of its taints.
func (a *adviser) describeRuntimeClassRequest(name string) string {
	runtimeClass, pool := a.schedulingRuntimeClass(), a.reservedClass(name)
	if runtimeClass == nil || pool == nil {
		return ""
	}

	subject := "its RuntimeClass " + runtimeClass.Name
	selector := affinityclass.NewChecker(affinityclass.Constraints{NodeSelector: runtimeClass.Scheduling.NodeSelector})
	switch {
	case len(selector.Violations(pool)) == 0:
		return subject + " selects the pool of"
	case slices.ContainsFunc(runtimeClass.Scheduling.Tolerations, func(t corev1.Toleration) bool { return namesTaintOf(t, pool) }):
		return subject + " tolerates the taint of"
	}
	return ""
}
