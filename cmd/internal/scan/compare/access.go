package compare

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// This file determines which nodes the policy closes to a namespace, whether or not the namespace has workloads.
// Two rules close nodes: a restricted namespace must stay in its allowed classes, and an exclusive class reserves its
// nodes for the namespaces that it grants them to.

// Access holds the policy, Namespaces and Nodes of a State at one moment.
type Access struct {
	policies    *policy.Snapshot
	scope       policy.Scope
	namespaces  map[string]*corev1.Namespace
	nodes       []*corev1.Node
	nodesByName map[string]*corev1.Node
	specs       map[string]v1alpha1.AffinityClassSpec // by class, without the description
	members     map[string][]string                   // a cache of the node names of each class
}

// NewAccess returns the Access of a State. Later changes of the State do not affect it.
func NewAccess(s *state.State) *Access {
	a := &Access{
		policies:    s.Policy(),
		scope:       s.Options().Scope,
		namespaces:  map[string]*corev1.Namespace{},
		nodes:       state.Objects[*corev1.Node](s, state.Node),
		nodesByName: map[string]*corev1.Node{},
		specs:       map[string]v1alpha1.AffinityClassSpec{},
		members:     map[string][]string{},
	}
	for _, namespace := range state.Objects[*corev1.Namespace](s, state.Namespace) {
		a.namespaces[namespace.Name] = namespace
	}
	for _, node := range a.nodes {
		a.nodesByName[node.Name] = node
	}
	for _, class := range state.Objects[*v1alpha1.AffinityClass](s, state.AffinityClass) {
		spec := class.Spec
		spec.Description = ""
		a.specs[class.Name] = spec
	}
	return a
}

// strictness says what happens to a Pod that could run on a node.
type strictness int

const (
	podAdmitted strictness = iota
	podReported
	podDeniedWhileUp // the server must answer for that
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

// rulesOf returns the rules of a namespace. One that does not exist counts as having no labels.
func (a *Access) rulesOf(namespace string) nodeRules {
	settings, _ := a.policies.Namespace(namespace)
	nsPolicy := a.policies.NamespacePolicy(namespace)
	isGoverned := settings.Mode != ""

	rules := nodeRules{onReserved: strictnessOf(settings.Mode)}
	if nsPolicy.Restricted {
		rules.allowed = nsPolicy.Allowed
		rules.outsideAllowed = strictnessOf(settings.Mode)
		if settings.Mode == policy.Standard {
			rules.outsideAllowed = podDeniedWhileUp
		}
	}

	object := cmp.Or(a.namespaces[namespace], &corev1.Namespace{})
	if !a.scope.Excludes(namespace, object.Labels) {
		rules.onReserved = max(rules.onReserved, strictnessOf(a.scope.ReservedNodes))
	}
	for _, class := range a.policies.Exclusive() {
		isGranted := class.Grants(namespace) || isGoverned && nsPolicy.Grants(class.Name())
		if !isGranted {
			rules.reserved = append(rules.reserved, class.Name())
		}
	}
	return rules
}

// barrier holds the rules that keep a namespace off a node.
type barrier struct {
	outsideAllowed strictness
	onReserved     strictness
	reservedBy     string // empty if no class reserves the node for other namespaces
	isTainted      bool   // the node has a taint of such a class
}

// isWeakerThan reports whether the node is easier to reach than it was behind the old barrier.
func (b barrier) isWeakerThan(old barrier) bool {
	// A reservation acts on the Pods that tolerate its taints, and relies on those taints to repel the others.
	if old.isTainted && !b.isTainted {
		b.onReserved = podAdmitted
	}
	return max(b.outsideAllowed, b.onReserved) < max(old.outsideAllowed, old.onReserved)
}

// barriers returns the barrier of every node, by name.
func (a *Access) barriers(rules nodeRules) map[string]barrier {
	found := make(map[string]barrier, len(a.nodes))
	for _, node := range a.nodes {
		found[node.Name] = barrier{outsideAllowed: rules.outsideAllowed}
	}
	for _, class := range rules.allowed {
		for _, node := range a.nodesOf(class) {
			found[node] = barrier{outsideAllowed: podAdmitted}
		}
	}

	for _, class := range rules.reserved {
		for _, node := range a.nodesOf(class) {
			b := found[node]
			b.onReserved, b.reservedBy = rules.onReserved, class
			b.isTainted = b.isTainted || a.hasTaintOf(node, class)
			found[node] = b
		}
	}
	return found
}

// hasTaintOf reports whether a node has one of the taints with which a class reserves its nodes.
func (a *Access) hasTaintOf(node, className string) bool {
	class, err := a.policies.Class(className)
	return err == nil && slices.ContainsFunc(class.ExclusiveTaints(), func(taint v1alpha1.ExclusiveTaint) bool {
		return slices.ContainsFunc(a.nodesByName[node].Spec.Taints, taint.Matches)
	})
}

func (a *Access) hasClass(name string) bool {
	_, err := a.policies.Class(name)
	return err == nil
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

func (a *Access) selectNodes(matches func(*corev1.Node) bool) []*corev1.Node {
	return slices.DeleteFunc(slices.Clone(a.nodes), func(node *corev1.Node) bool { return !matches(node) })
}
