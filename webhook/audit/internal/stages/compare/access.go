package compare

import (
	"cmp"
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// This file determines which nodes the policy closes to a namespace, whether or not the namespace has workloads.

// Access holds the policy, Namespaces and Nodes of a State at one moment.
type Access struct {
	policies    *policy.Snapshot
	scope       policy.Scope
	namespaces  map[string]*corev1.Namespace
	nodes       []*corev1.Node
	nodesByName map[string]*corev1.Node
	members     map[string][]string // a cache of the node names of each class
}

// NewAccess returns the Access of a State. Later changes of the State do not affect it.
func NewAccess(s *state.State) *Access {
	a := &Access{
		policies:    s.Policy(),
		scope:       s.Options().Scope,
		namespaces:  map[string]*corev1.Namespace{},
		nodes:       state.Objects[*corev1.Node](s, state.Node),
		nodesByName: map[string]*corev1.Node{},
		members:     map[string][]string{},
	}
	for _, namespace := range state.Objects[*corev1.Namespace](s, state.Namespace) {
		a.namespaces[namespace.Name] = namespace
	}
	for _, node := range a.nodes {
		a.nodesByName[node.Name] = node
	}
	return a
}

// strictness says what happens to a Pod that could run on a node.
type strictness int

const (
	podAdmitted strictness = iota
	podReported
	podDenied
)

func strictnessOf(mode policy.Mode) strictness {
	switch mode {
	case "":
		return podAdmitted
	case policy.Deny:
		return podDenied
	}
	return podReported
}

// nodeRules are the rules that keep one namespace off nodes.
type nodeRules struct {
	allowed        []string // the allowed classes, if the namespace is restricted
	outsideAllowed strictness
	reserved       []string // the classes that reserve their nodes for other namespaces
	onReserved     strictness
}

func (r nodeRules) key() string { return fmt.Sprint(r) }

// rulesOf returns the rules of a namespace. One that does not exist counts as having no labels.
func (a *Access) rulesOf(namespace string) nodeRules {
	settings, _ := a.policies.Namespace(namespace)
	tenancy := a.policies.Tenancy(namespace)
	isGoverned := settings.Mode != ""

	rules := nodeRules{onReserved: strictnessOf(settings.Mode)}
	if tenancy.Restricted {
		rules.allowed = tenancy.Allowed
		rules.outsideAllowed = strictnessOf(settings.Mode)
	}

	object := cmp.Or(a.namespaces[namespace], &corev1.Namespace{})
	if !a.scope.Excludes(namespace, object.Labels) {
		rules.onReserved = max(rules.onReserved, strictnessOf(a.scope.ReservedNodes))
	}
	for _, class := range a.policies.Exclusive() {
		isGranted := class.Grants(namespace) || isGoverned && tenancy.Entitles(class.Name())
		if !isGranted {
			rules.reserved = append(rules.reserved, class.Name())
		}
	}
	return rules
}

// barrier is the strictest rule that keeps a namespace off a node.
type barrier struct {
	strictness strictness
	reservedBy string // empty if the rule is that of the allowed classes
}

// barriers returns the barrier of every node, by name.
func (a *Access) barriers(rules nodeRules) map[string]barrier {
	found := make(map[string]barrier, len(a.nodes))
	for _, node := range a.nodes {
		found[node.Name] = barrier{strictness: rules.outsideAllowed}
	}
	for _, class := range rules.allowed {
		for _, node := range a.nodesOf(class) {
			found[node] = barrier{strictness: podAdmitted}
		}
	}

	// A reservation is always at least as strict as the allowed classes.
	for _, class := range rules.reserved {
		for _, node := range a.nodesOf(class) {
			found[node] = barrier{strictness: rules.onReserved, reservedBy: class}
		}
	}
	return found
}

// nodesOf returns the names of the nodes of a class. A missing or invalid class has none.
func (a *Access) nodesOf(name string) []string {
	if names, cached := a.members[name]; cached {
		return names
	}
	class, err := a.policies.Class(name)
	if err != nil {
		return nil
	}

	var names []string
	for _, node := range a.nodes {
		if class.Has(node) {
			names = append(names, node.Name)
		}
	}
	a.members[name] = names
	return names
}
