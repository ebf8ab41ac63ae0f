package policy

import (
	"slices"
	"strings"
	"sync/atomic"
)

// This file reads the class settings on a Namespace object, and combines them with those of its Tenants.
// The result is a NamespacePolicy: the classes that the namespace may use, and its default class. The nodes of those
// classes have the nodes on which all Pods of the namespace must stay.

// The Namespace keys that select classes and turn on injection. An admission policy restricts who
// may change them.
const (
	// DefaultClassAnnotation names the class of Pods and new HelmReleases that name none. An empty value opts out of
	// the cluster's default.
	//
	// Anyone who creates the Namespace may set it in that request.
	//
	// Type: annotation. On: Namespace. Set by: admin.
	//
	//reference:table policy-keys
	DefaultClassAnnotation = "affinity.cozystack.io/default-class"

	// AllowedClassesAnnotation restricts the namespace to a list of allowed classes, which are separated by
	// commas. An empty value allows no class. See docs/concepts.md#restricted-namespaces.
	//
	// Type: annotation. On: Namespace. Set by: admin.
	//
	//reference:table policy-keys
	AllowedClassesAnnotation = "affinity.cozystack.io/allowed-classes"

	// InjectLabel turns on injection if the value is `"true"`. The value `"false"` turns it off, and overrides the
	// chart value `platformNamespaces.inject`. See docs/reference/rules.md.
	//
	// Other values are rejected.
	//
	// Type: label. On: Namespace. Set by: admin.
	//
	//reference:table policy-keys
	InjectLabel = "affinity.cozystack.io/inject"
)

// ReadMetadata returns the settings in a namespace's labels and annotations, and reports whether the
// namespace is governed.
func (s Scope) ReadMetadata(name string, labels, annotations map[string]string) (Namespace, bool) {
	namespace, governed := s.Read(name, labels)

	class, annotated := annotations[DefaultClassAnnotation]
	namespace.DefaultClass = class
	namespace.NoClusterDefault = annotated && class == ""
	namespace.AllowedClasses, namespace.Restricted = annotations[AllowedClassesAnnotation]
	return namespace, governed
}

// injects reports whether a namespace's labels turn on injection.
func (s Scope) injects(name string, labels map[string]string) bool {
	if value, ok := labels[InjectLabel]; ok {
		return value == "true"
	}

	selectedByAll := s.governsAll() && !s.Excludes(name, labels)
	selected := selectedByAll || s.isPlatformNamespace(labels)
	return s.PlatformInject && selected
}

// Allowed returns the classes in AllowedClassesAnnotation. It returns nil if the annotation is
// absent, and an empty list if it allows no class.
func (n Namespace) Allowed() []string {
	if !n.Restricted {
		return nil
	}

	names := []string{}
	for name := range strings.SplitSeq(n.AllowedClasses, ",") {
		name = strings.TrimSpace(name)
		if name != "" {
			names = append(names, name)
		}
	}
	return names
}

// restrictsDescendants reports whether the namespace's list of allowed classes applies to the tenants below it. A
// snapshot may hold a namespace that is not governed yet, whose annotations have no effect.
func (n Namespace) restrictsDescendants() bool { return n.Restricted && n.isGoverned() }

// Classes returns the sorted names of the classes that the namespace's annotations refer to.
func (n Namespace) Classes() []string {
	names := n.Allowed()
	if n.DefaultClass != "" {
		names = append(names, n.DefaultClass)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// namespaceEntry is a governed namespace with the cached namespace policy that its annotations give it.
type namespaceEntry struct {
	Namespace
	cached atomic.Pointer[policyFromNamespace]
}

// policyFromNamespace is a cached NamespacePolicy. It is valid until the snapshot's version changes.
type policyFromNamespace struct {
	nsPolicy *NamespacePolicy
	validAt  *version
}

// NamespacePolicy returns the classes that a namespace may use and its default class, according to its
// Tenants, its own annotations, its ancestors' lists of allowed classes, the exclusive classes that list it and the
// default class of the cluster. The result is shared and must not be modified.
func (s *Snapshot) NamespacePolicy(namespace string) *NamespacePolicy {
	entry, governed := s.governed.get(namespace)
	if !governed || !s.changesNamespacePolicy(&entry.Namespace) {
		return s.withGrants(s.policyFromTenants(namespace), namespace)
	}

	if cached := entry.cached.Load(); cached != nil && cached.validAt == s.version {
		return cached.nsPolicy
	}

	// Start from a copy of what the Tenants allow, and narrow it to the namespace's own list of allowed classes.
	t := *s.withGrants(s.policyFromTenants(namespace), namespace)
	if entry.Restricted {
		t.Allowed = slices.Clone(t.Allowed) // restrictTo modifies it
		t.RestrictedByNamespace = true
		// A list of allowed classes that a tenant wrote for itself (SelfRestricted) grants no exclusive class. A tenant cannot
		// write this annotation, so the annotation does grant the exclusive classes that it lists.
		t.SelfRestricted = false
		t.restrictTo(entry.Allowed())
		t.AllowedNodes = s.allowedNodesOf(t.Allowed)
	}

	// The default is the first of these that is allowed: the namespace's, the Tenant's, the cluster's.
	switch {
	case entry.DefaultClass != "" && t.Allows(entry.DefaultClass):
		t.Default = entry.DefaultClass
		t.DefaultByNamespace = true
	case !t.Allows(t.Default):
		t.Default = "" // the namespace's list of allowed classes excludes the Tenant's default
	}
	if t.Default == "" && s.takesClusterDefault(&entry.Namespace) {
		s.applyClusterDefault(&t)
	}

	entry.cached.Store(&policyFromNamespace{&t, s.version})
	return &t
}

// changesNamespacePolicy reports whether the namespace has a list of allowed classes or a default besides those of its Tenants.
func (s *Snapshot) changesNamespacePolicy(namespace *Namespace) bool {
	return namespace.Restricted || namespace.DefaultClass != "" || s.takesClusterDefault(namespace)
}
