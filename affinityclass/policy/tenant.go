package policy

import (
	"slices"
	"sync/atomic"

	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
)

// This file stores Tenants, which restrict the AffinityClasses that a namespace may use, in the
// policy snapshot.

// TenantLabel marks a tenant namespace if the value is `"true"`. If its Tenant is missing, the namespace then allows
// no class instead of becoming unrestricted.
//
// See docs/guides/tenant-objects.md.
//
// Type: label. On: Namespace. Set by: admin.
//
//reference:table policy-keys
const TenantLabel = "affinity.cozystack.io/tenant"

// rootNamespace is the first namespace of every tenant path. Its Tenant is optional.
const rootNamespace = tenantv1.Root

// Tenant holds the class settings of one tenant, read from a Tenant object or its HelmRelease.
type Tenant struct {
	Namespace, Name string   // of the object; see Governs for the namespace that it governs
	Allowed         []string // nil adds no restriction; empty allows no class
	Default         string   // empty inherits the default
}

// tenantEntry is a stored Tenant and the cached NamespacePolicy of its namespace.
type tenantEntry struct {
	Tenant
	cached atomic.Pointer[cachedNamespacePolicy]
}

// Governs returns the namespace that the tenant governs, or false if no valid name results.
func (t *Tenant) Governs() (string, bool) { return tenantv1.Namespace(t.Namespace, t.Name) }

// WithTenant returns a snapshot with the tenant added or replaced. It ignores a tenant that cannot
// govern a namespace.
func (s *Snapshot) WithTenant(t Tenant) *Snapshot {
	governs, ok := t.Governs()
	if !ok || s.hasTenant(governs, &t) {
		return s
	}
	next := s.withNewVersion()
	next.tenants = s.tenants.with(governs, &tenantEntry{Tenant: t})
	return next
}

// hasTenant reports whether the snapshot already has these settings for the namespace.
func (s *Snapshot) hasTenant(namespace string, t *Tenant) bool {
	before, ok := s.tenants.get(namespace)
	if !ok {
		return false
	}

	// A nil list allows every class, and an empty one allows none.
	sameAllowed := (before.Allowed == nil) == (t.Allowed == nil) && slices.Equal(before.Allowed, t.Allowed)
	return sameAllowed && before.Default == t.Default
}

// WithoutTenant returns a snapshot without the named tenant.
func (s *Snapshot) WithoutTenant(namespace, name string) *Snapshot {
	governs, ok := tenantv1.Namespace(namespace, name)
	if !ok {
		return s
	}
	tenants, found := s.tenants.without(governs)
	if !found {
		return s
	}

	next := s.withNewVersion()
	next.tenants = tenants
	return next
}

// TenantOf returns the tenant that directly governs a namespace.
func (s *Snapshot) TenantOf(namespace string) (Tenant, bool) {
	if t, ok := s.tenants.get(namespace); ok {
		return t.Tenant, true
	}
	return Tenant{}, false
}

// TenantNamespaces returns the sorted namespaces that have a Tenant.
func (s *Snapshot) TenantNamespaces() []string { return s.tenants.namesWithPrefix("") }

// Below returns the sorted namespaces of all descendants of a namespace's tenant.
func (s *Snapshot) Below(namespace string) []string {
	// A descendant's namespace starts with that of its ancestor, as tenant-a-b does with tenant-a.
	if namespace != rootNamespace {
		return s.tenants.namesWithPrefix(namespace + "-")
	}

	// The children of the root do not include its name, and every other tenant is below it.
	return slices.DeleteFunc(s.TenantNamespaces(), func(name string) bool { return name == rootNamespace })
}
