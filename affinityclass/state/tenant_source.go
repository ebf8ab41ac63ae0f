package state

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
)

// This file reads Tenants, which limit the classes of a tree of namespaces, either from Tenant objects or
// from the HelmReleases that represent them. In a policy.Tenant, a nil Allowed adds no restriction, and an
// empty one allows no class.

// TenantSource is the kind of object that Tenants are read from.
type TenantSource string

// The sources of Tenants. FromReleases is for platforms whose Tenant schema lacks
// allowedAffinityClasses and defaultAffinityClass. Both are then read from the values of the
// HelmRelease that the platform creates for each Tenant.
const (
	FromTenants  TenantSource = "tenants"
	FromReleases TenantSource = "helmreleases"
)

// Set implements pflag.Value, and rejects unknown sources.
func (t *TenantSource) Set(word string) error {
	switch source := TenantSource(word); source {
	case FromTenants, FromReleases:
		*t = source
		return nil
	}
	return fmt.Errorf("must be %s or %s", FromTenants, FromReleases)
}

func (t *TenantSource) String() string { return string(*t) }

// Type implements pflag.Value.
func (t *TenantSource) Type() string { return "source" }

const (
	// tenantKind is the value of the application kind label on a Tenant's release.
	tenantKind = "Tenant"
	// releasePrefix starts the name of a Tenant's release. Taking the Tenant's name from it, and not from a
	// label, ensures that each Tenant has only one release.
	releasePrefix = "tenant-"
)

// Name returns the name of the object that represents a Tenant in this source.
func (t TenantSource) Name(tenant string) string {
	if t == FromReleases {
		return releasePrefix + tenant
	}
	return tenant
}

// Is reports whether an object represents a Tenant in this source.
func (t TenantSource) Is(object *lineage.Object) bool {
	if t != FromReleases {
		return object.GroupKind == Tenant
	}
	_, ok := tenantName(object.Labels, object.Namespace, object.Name)
	return ok && object.GroupKind == HelmRelease
}

// Read converts a Tenant object or a HelmRelease to a Tenant. It returns false if the object does not represent one.
// The object's type selects the conversion, whatever the source.
func (t TenantSource) Read(object client.Object) (policy.Tenant, bool) {
	switch object := object.(type) {
	case *tenantv1.Tenant:
		return sanitizeTenant(policy.Tenant{
			Namespace: object.Namespace,
			Name:      object.Name,
			Allowed:   object.Spec.AllowedAffinityClasses,
			Default:   object.Spec.DefaultAffinityClass,
		})
	case *unstructured.Unstructured:
		if tenant, ok := releaseTenant(object); ok {
			return sanitizeTenant(tenant)
		}
	}
	return policy.Tenant{}, false
}

// sanitizeTenant applies the Tenant CRD's rules, which a platform's own schema may not enforce. An
// invalid list of classes allows nothing, and an invalid default is dropped. It returns false if
// the Tenant cannot govern a namespace.
func sanitizeTenant(t policy.Tenant) (policy.Tenant, bool) {
	malformed := func(name string) bool { return policy.MalformedName(name) != "" }
	if len(t.Allowed) > tenantv1.MaxAllowedClasses || slices.ContainsFunc(t.Allowed, malformed) {
		t.Allowed = []string{}
	}
	if t.Default != "" && malformed(t.Default) {
		t.Default = ""
	}
	_, governs := t.Governs()
	return t, governs
}

// tenantName returns the name of the Tenant that a release represents, based on its kind label and
// its name.
//
// The release of the root Tenant is recognized by its name alone, because Cozystack labels it differently from the
// others. Overlooking it would lift its restrictions, because a missing root Tenant restricts nothing.
func tenantName(labels map[string]string, namespace, release string) (string, bool) {
	if namespace == tenantv1.Root && release == releasePrefix+tenantv1.RootName {
		return tenantv1.RootName, true
	}

	name, hasPrefix := strings.CutPrefix(release, releasePrefix)
	return name, hasPrefix && labels[lineage.LabelApplicationKind] == tenantKind
}

// The keys that are read from the values of a Tenant's release.
const (
	allowedValue = "allowedAffinityClasses"
	defaultValue = "defaultAffinityClass"
)

// releaseTenant converts a Tenant's release to a Tenant. Malformed values allow no class, so that
// an error never lifts a restriction.
func releaseTenant(release *unstructured.Unstructured) (policy.Tenant, bool) {
	name, ok := tenantName(release.GetLabels(), release.GetNamespace(), release.GetName())
	if !ok {
		return policy.Tenant{}, false
	}
	t := policy.Tenant{Namespace: release.GetNamespace(), Name: name}

	spec, _ := release.Object["spec"].(map[string]any)
	if spec["values"] == nil {
		return t, true
	}
	values, ok := spec["values"].(map[string]any)
	if !ok {
		t.Allowed = []string{}
		return t, true
	}

	t.Default, _ = values[defaultValue].(string)
	if values[allowedValue] == nil {
		return t, true
	}
	list, _, err := unstructured.NestedStringSlice(values, allowedValue)
	if err != nil {
		list = []string{}
	}
	t.Allowed = list
	return t, true
}

// Kind returns the registry entry of the objects that Tenants are read from.
func (t TenantSource) Kind() *Kind {
	if t == FromReleases {
		return Lookup(HelmRelease)
	}
	return Lookup(Tenant)
}

// SetTenant stores a Tenant, whichever source the State reads Tenants from.
func (s *State) SetTenant(tenant *tenantv1.Tenant) error {
	if s.options.Tenants != FromReleases {
		return s.Set(Tenant, tenant)
	}

	// Set would ignore the Tenant, because this State does not use that kind. Update the policy directly.
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.setTenant(tenant)
}

// SetTenantsKnown records that the State has all Tenants of a namespace.
//
// Clearing the unread mark is not enough. If Tenants are read from HelmReleases, a later failure to list the
// namespace's other releases sets the same mark again. So the namespace is also added to tenantsKnown, which
// overrides the mark in UnreadTenants.
func (s *State) SetTenantsKnown(namespace string) {
	s.MarkRead(s.options.Tenants.Kind().GroupKind(), namespace)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tenantsKnown = append(s.tenantsKnown, namespace)
}

// UnreadTenants returns why the Tenants of a namespace could not be read, or nil if they are known.
func (s *State) UnreadTenants(namespace string) *Unread {
	s.mu.RLock()
	known := slices.Contains(s.tenantsKnown, namespace)
	s.mu.RUnlock()
	if known {
		return nil
	}
	return s.Unread(namespace, s.options.Tenants.Kind().GroupKind())
}
