package policy

import (
	"reflect"

	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
)

// ChangedSince reports whether the rules for the Pods of a namespace differ from those in an earlier snapshot. It
// compares only the classes that s has, so s may be limited to those that one Pod needs.
func (s *Snapshot) ChangedSince(earlier *Snapshot, namespace string) bool {
	// Compare the inputs of the NamespacePolicy. Computing it for the earlier snapshot would evict the cached one.
	for _, name := range append(tenantv1.Path(namespace), namespace) {
		settings, _ := s.Namespace(name)
		earlierSettings, _ := earlier.Namespace(name)
		if settings != earlierSettings || !s.hasSameTenant(earlier, name) {
			return true
		}
	}

	for name, class := range s.classes.withPrefix("") {
		before, existed := earlier.classes.get(name)
		if !existed || before.isDefault != class.isDefault || !reflect.DeepEqual(&before.spec, &class.spec) {
			return true
		}
	}

	return !reflect.DeepEqual(s.Exemptions(), earlier.Exemptions())
}

// hasSameTenant reports whether two snapshots have the same Tenant for a namespace, or both have none.
func (s *Snapshot) hasSameTenant(other *Snapshot, namespace string) bool {
	if tenant, found := other.tenants.get(namespace); found {
		return s.hasTenant(namespace, &tenant.Tenant)
	}
	_, found := s.tenants.get(namespace)
	return !found
}
