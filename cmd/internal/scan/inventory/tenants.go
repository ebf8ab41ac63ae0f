package inventory

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
)

// A Tenant is a Cozystack object that sets the allowed classes of a tree of namespaces. This file detects input files
// that come from a cluster with Tenants but omit them. Such Tenants count as unread, so that no Pod is reported as
// allowed although its Tenant might deny it.

// LackTenants handles input files that contain no Tenant at all. If the files seem to come from a cluster that has
// some, it marks Tenants as unread for each tenant namespace in the State. The returned function does the same for a
// namespace that is known only by name.
func LackTenants(s *state.State) (named func(namespace string)) {
	kind := s.Options().Tenants.Kind()
	if s.Count(kind.GroupKind()) > 0 {
		return func(string) {}
	}

	lacking := fmt.Errorf("%s: %w", kind.Resource, state.ErrNotInFiles)
	showsTenants := ShowsTenants(s)
	for _, namespace := range state.Objects[*corev1.Namespace](s, state.Namespace) {
		if showsTenants && OfTenant(namespace) {
			s.MarkUnread(kind.GroupKind(), namespace.Name, lacking)
		}
	}

	return func(namespace string) {
		isNamedLikeTenant := tenantv1.Path(namespace) != nil
		if namespace == tenantv1.Root || (showsTenants && isNamedLikeTenant) {
			s.MarkUnread(kind.GroupKind(), namespace, lacking)
		}
	}
}

// ShowsTenants reports whether input files come from a cluster that has Tenants. A namespace such as tenant-a is no
// sign of that, because many other clusters have such names.
func ShowsTenants(s *state.State) bool {
	options := s.Options()
	hasTenants := s.Count(state.Tenant) > 0
	isConfiguredForCozystack := options.Tenants == state.FromReleases || isCozystackKey(options.Scope.PlatformKey)
	if hasTenants || isConfiguredForCozystack {
		return true
	}
	return slices.ContainsFunc(state.Objects[*corev1.Namespace](s, state.Namespace), isMarkedAsTenant) ||
		slices.ContainsFunc(s.Releases().All(), lineage.IsApplication)
}

func isMarkedAsTenant(namespace *corev1.Namespace) bool {
	for key := range namespace.Labels {
		if isCozystackKey(key) {
			return true
		}
	}
	return namespace.Labels[policy.TenantLabel] == "true" || namespace.Name == tenantv1.Root
}

// isCozystackKey reports whether Cozystack sets a label on the namespaces of its Tenants.
func isCozystackKey(key string) bool {
	return strings.HasPrefix(key, "tenant.cozystack.io/") || strings.HasPrefix(key, "namespace.cozystack.io/")
}

// OfTenant reports whether a namespace is labelled or named like a tenant's namespace.
func OfTenant(namespace *corev1.Namespace) bool {
	return namespace.Labels[policy.TenantLabel] == "true" || tenantv1.Path(namespace.Name) != nil
}
