package policy

import (
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
)

// This file compares a snapshot with an earlier one. An update shares all unchanged data, so comparing pointers is
// enough. A change that was undone still counts as one.

// SameClasses reports whether no class was added, edited or removed since the earlier snapshot.
func (s *Snapshot) SameClasses(earlier *Snapshot) bool { return s.classes == earlier.classes }

// SameFor reports whether nothing that applies to a namespace has changed since the earlier snapshot: the classes, the
// exemptions, and the settings and Tenants of the namespace and its ancestors.
func (s *Snapshot) SameFor(namespace string, earlier *Snapshot) bool {
	for _, name := range append(tenantv1.Path(namespace), namespace) {
		if s.pathEntry(name) != earlier.pathEntry(name) {
			return false
		}
	}
	return s.SameClasses(earlier) && s.exemptions == earlier.exemptions
}
