package describe

import (
	"errors"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file determines which classes a namespace can really use. Its list of allowed classes alone does not show that.

// ClassAccess applies the server's test to the classes of a State.
type ClassAccess struct {
	state *state.State
	nodes []*corev1.Node
}

// NewClassAccess returns the ClassAccess of a State. Unless the State keeps complete Nodes, it finds a class inside a
// reserved pool only by its selector.
func NewClassAccess(st *state.State) ClassAccess {
	return ClassAccess{state: st, nodes: state.Objects[*corev1.Node](st, state.Node)}
}

// MayUse reports whether a namespace may name a class and use its nodes.
func (a ClassAccess) MayUse(namespace, name string) bool {
	policies := a.state.Policy()
	class, err := policies.Class(name)
	if err == nil && isExcluded(a.state, namespace) { // the server never sees its Pods
		return true
	}

	// A list of allowed classes grants a reserved class only in a governed namespace.
	settings, _ := policies.Namespace(namespace)
	needsGrant := err == nil && settings.Mode == "" && len(class.ExclusiveTaints()) > 0
	if needsGrant && !class.Grants(namespace) {
		return false
	}
	return review.MayUseClass(policies, namespace, name, a.nodes)
}

// ClosedClasses lists the classes that a namespace cannot use, although no list of allowed classes rules them out.
type ClosedClasses struct {
	Reserved []string // their nodes are reserved for other namespaces
	Broken   []string // they are on the list of allowed classes, but are invalid or do not exist
}

// Has reports whether a class is in one of the lists.
func (c ClosedClasses) Has(name string) bool {
	return slices.Contains(c.Reserved, name) || slices.Contains(c.Broken, name)
}

// Namespace is like NewNamespace, but the result has its Closed classes, and its Allowed lacks those that are reserved
// for other namespaces.
func (a ClassAccess) Namespace(name string) Namespace {
	n := NewNamespace(a.state, name)
	n.Closed = a.closed(&n)
	n.Allowed = slices.DeleteFunc(slices.Clone(n.Allowed), func(class string) bool { return slices.Contains(n.Closed.Reserved, class) })
	return n
}

// closed returns the ClosedClasses of a namespace.
func (a ClassAccess) closed(n *Namespace) (closed ClosedClasses) {
	policies := a.state.Policy()
	candidates := policies.Names()
	if n.Restricted {
		candidates = n.Allowed
	}

	for _, name := range candidates {
		_, err := policies.Class(name)
		isUnread := errors.Is(err, policy.ErrClassNotFound) && a.state.Unread("", state.AffinityClass) != nil
		switch {
		case err == nil && !a.MayUse(n.Name, name):
			closed.Reserved = append(closed.Reserved, name)
		case err != nil && !isUnread && n.Restricted:
			closed.Broken = append(closed.Broken, name)
		}
	}
	return closed
}

// ClassesClosedTo returns the names of the classes that a namespace is known to be unable to use.
func ClassesClosedTo(read *state.State, namespace string) []string {
	if described := NewNamespace(read, namespace); described.PolicyUnknown() {
		return nil
	}
	access := NewClassAccess(read)
	mayUse := func(class string) bool { return access.MayUse(namespace, class) }
	return slices.DeleteFunc(slices.Clone(read.Policy().Names()), mayUse)
}
