package policy

import (
	"slices"
	"sync/atomic"

	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
)

// TenantLabel marks a tenant's namespace, with the value "true": it stays one when
// its Tenant is lost, and then allows nothing.
const TenantLabel = "affinity.cozystack.io/tenant"

// rootNamespace is the namespace at the top of every path. It may lack its Tenant.
const rootNamespace = tenantv1.Root

// Tenant is what one Tenant decides, whatever it was read from.
type Tenant struct {
	Namespace, Name string   // of the object; the namespace that it governs is another
	Allowed         []string // nil: no restriction of its own; empty: no class at all
	Default         string   // empty: none of its own
}

// tenantEntry is a Tenant as it is kept: what is remembered of its namespace goes with it.
type tenantEntry struct {
	Tenant
	cached atomic.Pointer[cachedTenancy]
}

// Governs is the namespace of the tenant; false when none can be.
func (t *Tenant) Governs() (string, bool) { return tenantv1.Namespace(t.Namespace, t.Name) }

// WithTenant returns a snapshot in which the tenant replaces the one of its
// namespace. One that cannot have a namespace changes nothing.
func (s *Snapshot) WithTenant(t Tenant) *Snapshot {
	governs, ok := t.Governs()
	if !ok || s.hasTenant(governs, &t) {
		return s
	}
	next := s.withNewVersion()
	next.tenants = s.tenants.with(governs, &tenantEntry{Tenant: t})
	return next
}

// hasTenant says whether a change of a Tenant changes nothing here, such as one of its status.
func (s *Snapshot) hasTenant(governs string, t *Tenant) bool {
	before, ok := s.tenants.get(governs)
	return ok && before.Default == t.Default && (before.Allowed == nil) == (t.Allowed == nil) && slices.Equal(before.Allowed, t.Allowed)
}

// WithoutTenant returns a snapshot that lacks the named tenant.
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

// TenantOf is the tenant that governs a namespace itself.
func (s *Snapshot) TenantOf(namespace string) (Tenant, bool) {
	if t, ok := s.tenants.get(namespace); ok {
		return t.Tenant, true
	}
	return Tenant{}, false
}

// TenantNamespaces lists the namespaces that tenants govern, sorted.
func (s *Snapshot) TenantNamespaces() []string { return s.tenants.names("") }

// Below lists the namespaces of the tenants under the one of a namespace, sorted.
func (s *Snapshot) Below(namespace string) []string {
	if namespace != rootNamespace {
		return s.tenants.names(namespace + "-")
	}
	return slices.DeleteFunc(s.TenantNamespaces(), func(name string) bool { return name == rootNamespace })
}
