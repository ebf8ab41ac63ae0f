package policy

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
)

// Tenancy is what the tenants on the path to a namespace leave it. The zero Tenancy
// is that of a namespace which is no tenant's: nothing is restricted there. It is
// shared and not to be changed.
type Tenancy struct {
	Tenant     bool     // the namespace is a tenant's
	Restricted bool     // a tenant on the path has a list
	Allowed    []string // the effective list, sorted; of meaning when restricted
	Default    string   // the effective default; empty for none
	// Missing says that the Tenant of the namespace, or one above it, does not exist:
	// a policy that is lost is a closed one, and nothing is allowed.
	Missing bool
	// Fence is the union of the allowed classes.
	Fence affinityclass.Fence
}

// Allows says whether a release of the namespace may name the class.
func (t *Tenancy) Allows(class string) bool {
	if !t.Restricted {
		return true
	}
	_, found := slices.BinarySearch(t.Allowed, class)
	return found
}

// cachedTenancy is a tenancy with what it was found by: all that is compared is immutable, so
// that one address is one content.
type cachedTenancy struct {
	tenancy *Tenancy
	path    []pathEntry
	classes []*classEntry // of the allowed ones, nil for one that does not exist
	validAt *version      // of the last snapshot that it was seen to hold in
}

// pathEntry is a namespace of a path and who governs it; nil: nobody.
type pathEntry struct {
	namespace string
	tenant    *tenantEntry
}

// Tenancy is what is left to a namespace. It is found anew only after a change of what
// it rests on: a tenant on the path, or a class that they leave.
func (s *Snapshot) Tenancy(namespace string) *Tenancy {
	own, ok := s.tenants.get(namespace)
	if !ok {
		return s.computeTenancy(namespace) // open or closed, without a list: it is told at once
	}
	known := own.cached.Load()
	if known != nil && known.validAt == s.version {
		return known.tenancy
	}
	var now cachedTenancy
	if known != nil && known.validIn(s) {
		now = *known
	} else {
		now = s.computeCachedTenancy(namespace)
	}
	now.validAt = s.version
	own.cached.Store(&now)
	return now.tenancy
}

func (s *Snapshot) computeCachedTenancy(namespace string) cachedTenancy {
	f := cachedTenancy{tenancy: s.computeTenancy(namespace)}
	for _, above := range tenantv1.Path(namespace) {
		governor, _ := s.tenants.get(above)
		f.path = append(f.path, pathEntry{above, governor})
	}
	for _, name := range f.tenancy.Allowed {
		class, _ := s.classes.get(name)
		f.classes = append(f.classes, class)
	}
	return f
}

// validIn says whether nothing that the finding rests on is another in this snapshot.
// Whether the namespace is marked as a tenant's is nothing to one that has its Tenant.
func (f *cachedTenancy) validIn(s *Snapshot) bool {
	for _, at := range f.path {
		if governor, _ := s.tenants.get(at.namespace); governor != at.tenant {
			return false
		}
	}
	for i, name := range f.tenancy.Allowed {
		if class, _ := s.classes.get(name); class != f.classes[i] {
			return false
		}
	}
	return true
}

// noTenancy is the Tenancy of every namespace without a tenant.
var noTenancy Tenancy

// computeTenancy walks the path. The lists are intersected now, so no race between a
// parent and its child can widen one.
func (s *Snapshot) computeTenancy(namespace string) *Tenancy {
	path := tenantv1.Path(namespace)
	if governed, _ := s.governed.get(namespace); !governed.Tenant && !s.isTenantPath(path) {
		return &noTenancy
	}
	t := &Tenancy{Tenant: true}
	t.Missing = len(path) == 0
	var defaults []string
	for _, above := range path {
		tenant, ok := s.tenants.get(above)
		if !ok {
			t.Missing = t.Missing || above != rootNamespace
			continue
		}
		t.restrictTo(tenant.Allowed)
		if tenant.Default != "" {
			defaults = append(defaults, tenant.Default)
		}
	}
	if t.Missing {
		return &Tenancy{Tenant: true, Restricted: true, Missing: true}
	}
	for _, nearest := range slices.Backward(defaults) {
		if t.Allows(nearest) {
			t.Default = nearest
			break
		}
	}
	t.Fence = s.buildFence(t.Allowed)
	return t
}

// isTenantPath says whether the path's last namespace is a tenant's by its name: a Tenant
// governs it, or one above it but the root. In the latter case its own is lost, and to
// lose it must not be a way out of what the one above decided.
func (s *Snapshot) isTenantPath(path []string) bool {
	return slices.ContainsFunc(path, func(namespace string) bool {
		_, ok := s.tenants.get(namespace)
		return ok && (namespace != rootNamespace || len(path) == 1)
	})
}

func (t *Tenancy) restrictTo(list []string) {
	if list == nil {
		return
	}
	if !t.Restricted {
		t.Restricted, t.Allowed = true, slices.Compact(slices.Sorted(slices.Values(list)))
		return
	}
	t.Allowed = slices.DeleteFunc(t.Allowed, func(class string) bool { return !slices.Contains(list, class) })
}

// buildFence leaves out classes that do not exist or hold nothing: they add no node.
func (s *Snapshot) buildFence(names []string) affinityclass.Fence {
	var classes []*affinityclass.Class
	for _, name := range names {
		if class, err := s.Class(name); err == nil {
			classes = append(classes, class)
		}
	}
	return affinityclass.NewFence(names, classes)
}
