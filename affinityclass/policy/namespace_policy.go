package policy

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
)

// This file computes which AffinityClasses a namespace may use, from its Tenant, that Tenant's
// ancestors, and the annotations of the ancestors' Namespaces.
//
// Tenants form a tree. The path of the namespace tenant-a-b is tenant-root, tenant-a, tenant-a-b. If Tenant a
// allows the classes x and y, and Tenant b allows y and z, that namespace may use only y.
//
// An exclusive class reserves its nodes. A list of allowed classes "grants" such a class if it also grants the namespace
// to those nodes. Not every list does; see SelfRestricted.
//
// Snapshot.NamespacePolicy calls policyFromTenants, which caches the result of computeNamespacePolicy.

// NamespacePolicy is the combined effect of all Tenants from the root down to a namespace. The zero value
// describes a namespace that belongs to no tenant and is unrestricted. It is shared and must not be
// modified.
type NamespacePolicy struct {
	Tenant     bool     // the namespace belongs to a tenant
	Restricted bool     // some Tenant on the path lists allowed classes
	Allowed    []string // the intersection of those lists, sorted; only meaningful if Restricted
	Default    string   // the effective default class, if any
	// Missing is true if the namespace's Tenant, or one above it, does not exist. No class is then
	// allowed, so that deleting a Tenant cannot lift its restrictions.
	Missing bool
	// AllowedNodes is the union of the allowed classes.
	AllowedNodes affinityclass.AllowedNodes
	// SelfRestricted is true if Allowed does not grant the namespace any exclusive class, because it comes
	// only from lists that cannot grant them. One is the list of a child Tenant, which a tenant can write. The
	// other is the root Namespace's annotation, which must name the classes of every tenant.
	SelfRestricted bool
	// RestrictedByNamespace is true if the namespace's own annotation limits Allowed.
	RestrictedByNamespace bool
	// RestrictedByAncestor is the nearest ancestor whose Namespace annotation limits Allowed, if any.
	RestrictedByAncestor string
	// DefaultByNamespace is true if Default comes from the namespace's own annotation.
	DefaultByNamespace bool
	// DefaultByCluster is true if Default is the default class of the cluster.
	DefaultByCluster bool
	// ListedBy holds the exclusive classes whose spec.exclusive.namespaces lists the namespace, sorted.
	ListedBy []string
}

// Allows reports whether a release in the namespace may use the class.
func (t *NamespacePolicy) Allows(class string) bool {
	if !t.Restricted {
		return true
	}
	_, found := slices.BinarySearch(t.Allowed, class)
	return found
}

// cachedNamespacePolicy is a computed NamespacePolicy and its inputs. The inputs are immutable, so comparing their
// pointers is enough to detect a change.
type cachedNamespacePolicy struct {
	nsPolicy *NamespacePolicy
	path     []pathEntry
	classes  []*classEntry // the allowed classes; nil for one that does not exist
	validAt  *version      // the last snapshot version in which the inputs were checked
}

// pathEntry is a namespace on a tenant path, with its Tenant and its settings. Both may be nil.
type pathEntry struct {
	namespace string
	tenant    *tenantEntry
	settings  *namespaceEntry
}

// policyFromTenants returns the policy of a namespace without its own annotations. It is computed again
// only after a Tenant or a Namespace on the path, or a class that they allow, has changed.
func (s *Snapshot) policyFromTenants(namespace string) *NamespacePolicy {
	tenant, ok := s.tenants.get(namespace)
	if !ok {
		return s.computeNamespacePolicy(namespace) // without its own Tenant there are no allowed nodes to compute, so this is cheap
	}

	cached := tenant.cached.Load()
	if cached != nil && cached.validAt == s.version {
		return cached.nsPolicy
	}

	// Something in the snapshot has changed, but usually not an input of this namespace policy.
	var current cachedNamespacePolicy
	if cached != nil && cached.validIn(s) {
		current = *cached
	} else {
		current = s.computeAndCachePolicy(namespace)
	}
	current.validAt = s.version
	tenant.cached.Store(&current)
	return current.nsPolicy
}

// computeAndCachePolicy computes the policy of a namespace, and records its inputs.
func (s *Snapshot) computeAndCachePolicy(namespace string) cachedNamespacePolicy {
	cached := cachedNamespacePolicy{nsPolicy: s.computeNamespacePolicy(namespace)}
	for _, name := range tenantv1.Path(namespace) {
		cached.path = append(cached.path, s.pathEntry(name))
	}
	for _, name := range cached.nsPolicy.Allowed {
		class, _ := s.classes.get(name)
		cached.classes = append(cached.classes, class)
	}
	return cached
}

func (s *Snapshot) pathEntry(namespace string) pathEntry {
	tenant, _ := s.tenants.get(namespace)
	settings, _ := s.governed.get(namespace)
	return pathEntry{namespace: namespace, tenant: tenant, settings: settings}
}

// validIn reports whether all inputs are unchanged in s.
func (c *cachedNamespacePolicy) validIn(s *Snapshot) bool {
	for _, entry := range c.path {
		if s.pathEntry(entry.namespace) != entry {
			return false
		}
	}
	for i, name := range c.nsPolicy.Allowed {
		if class, _ := s.classes.get(name); class != c.classes[i] {
			return false
		}
	}
	return true
}

// unrestricted is the NamespacePolicy of every namespace that belongs to no tenant.
var unrestricted NamespacePolicy

// computeNamespacePolicy combines the Tenants on the path to a namespace. It intersects their lists at read
// time, so no race between updates to a parent and a child can widen the result.
func (s *Snapshot) computeNamespacePolicy(namespace string) *NamespacePolicy {
	path := tenantv1.Path(namespace)
	settings, _ := s.Namespace(namespace)
	if !settings.Tenant && !s.isTenantPath(path) {
		return &unrestricted
	}

	// Intersect the Tenants' lists, from the root down. Only the root Tenant is optional.
	t := &NamespacePolicy{Tenant: true}
	// missing is true if a required Tenant does not exist. That includes an empty path: the namespace is labelled
	// as a tenant's, but no Tenant can own its name.
	missing := len(path) == 0
	var defaults []string
	for depth, above := range path {
		tenant, ok := s.tenants.get(above)
		if !ok {
			if above != rootNamespace {
				missing = true
			}
			continue
		}

		hasAllowList := tenant.Allowed != nil
		isFirstList := hasAllowList && !t.Restricted
		if isFirstList {
			// The topmost list decides who granted the classes, because deeper lists can only narrow it.
			// The root (depth 0) and top-level Tenants (depth 1) are stored in the root namespace. A
			// tenant can write the deeper ones, so their lists must not grant exclusive classes.
			t.SelfRestricted = depth > 1
		}
		t.restrictTo(tenant.Allowed)
		if tenant.Default != "" {
			defaults = append(defaults, tenant.Default)
		}
	}
	if missing {
		return &NamespacePolicy{Tenant: true, Restricted: true, Missing: true}
	}

	ancestors := path[:len(path)-1] // an empty path has returned above
	s.restrictByAncestors(t, ancestors)

	// The default is that of the nearest Tenant whose default is still allowed.
	for _, nearest := range slices.Backward(defaults) {
		if t.Allows(nearest) {
			t.Default = nearest
			break
		}
	}

	t.AllowedNodes = s.allowedNodesOf(t.Allowed)
	return t
}

// restrictByAncestors intersects a namespace policy with the annotations of its ancestors' Namespaces, given from
// the root down. Otherwise a tenant could escape the annotation on its Namespace by creating a child Tenant.
func (s *Snapshot) restrictByAncestors(t *NamespacePolicy, ancestors []string) {
	for _, above := range ancestors {
		settings, _ := s.Namespace(above)
		if !settings.restrictsDescendants() {
			continue
		}

		// The root's annotation must list the classes of every tenant, so it grants no exclusive class.
		// The annotation of any other ancestor does. An earlier grant by the list of a Tenant stays.
		annotationGrants := above != rootNamespace
		alreadyGranted := t.Restricted && !t.SelfRestricted
		t.SelfRestricted = !annotationGrants && !alreadyGranted
		t.RestrictedByAncestor = above
		t.restrictTo(settings.Allowed())
	}
}

// isTenantPath reports whether the last namespace of a path belongs to a tenant by its name: it has
// a Tenant, or an ancestor other than the root has one. The second case keeps a namespace whose own
// Tenant was deleted from escaping the ancestor's restrictions.
func (s *Snapshot) isTenantPath(path []string) bool {
	return slices.ContainsFunc(path, func(namespace string) bool {
		isRootAncestor := namespace == rootNamespace && len(path) > 1
		_, hasTenant := s.tenants.get(namespace)
		return hasTenant && !isRootAncestor
	})
}

// restrictTo intersects Allowed with list, in place. A nil list adds no restriction.
func (t *NamespacePolicy) restrictTo(list []string) {
	if list == nil {
		return
	}
	if !t.Restricted {
		t.Restricted = true
		t.Allowed = slices.Compact(slices.Sorted(slices.Values(list)))
		return
	}
	t.Allowed = slices.DeleteFunc(t.Allowed, func(class string) bool { return !slices.Contains(list, class) })
}

// allowedNodesOf returns the union of the named classes. Missing and invalid classes add no nodes.
func (s *Snapshot) allowedNodesOf(names []string) affinityclass.AllowedNodes {
	var classes []*affinityclass.Class
	for _, name := range names {
		if class, err := s.Class(name); err == nil {
			classes = append(classes, class)
		}
	}
	return affinityclass.NewAllowedNodes(names, classes)
}

// IsOfAnotherTenant reports whether a release belongs to a tenant that is neither the namespace's nor
// one of its ancestors. Such a release must not block a namespace by naming it as its target.
// Ignoring it is safe: objects belong to it only by a label that their author could omit, and the
// allowed classes and the namespace's own classes still apply.
func (s *Snapshot) IsOfAnotherTenant(release *lineage.Object, namespace string) bool {
	if release.Namespace == namespace || !s.NamespacePolicy(release.Namespace).Tenant {
		return false
	}
	isAncestor := slices.Contains(tenantv1.Path(namespace), release.Namespace)
	return !isAncestor
}
