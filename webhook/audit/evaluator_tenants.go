package audit

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
)

// LackTenants handles input files that contain no Tenant at all: it marks Tenants as unread for each
// tenant namespace in the State. The returned function does the same for a namespace that is known
// only by name.
func LackTenants(s *state.State) (named func(namespace string)) {
	kind := s.Options().Tenants.Kind()
	if s.Held(kind.GroupKind()) > 0 {
		return func(string) {}
	}

	lacking := fmt.Errorf("%s: %w", kind.Resource, state.ErrNotInFiles)
	for _, namespace := range state.Objects[*corev1.Namespace](s, state.Namespace) {
		if OfTenant(namespace) {
			s.SetUnread(kind.GroupKind(), namespace.Name, lacking)
		}
	}

	return func(namespace string) {
		if tenantv1.Path(namespace) != nil {
			s.SetUnread(kind.GroupKind(), namespace, lacking)
		}
	}
}

// OfTenant reports whether a namespace is labelled or named like a tenant's namespace.
func OfTenant(namespace *corev1.Namespace) bool {
	return namespace.Labels[policy.TenantLabel] == "true" || tenantv1.Path(namespace.Name) != nil
}
