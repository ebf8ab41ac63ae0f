package state

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
)

// TenantSource is what Tenants are read from.
type TenantSource string

// The sources. FromReleases is for platforms whose own schema of Tenants lacks the
// two fields: they are read from the values of the releases that the platform makes
// of Tenants.
const (
	FromTenants  TenantSource = "tenants"
	FromReleases TenantSource = "helmreleases"
)

// Set makes it a flag: a word that is none of the sources is refused.
func (t *TenantSource) Set(word string) error {
	switch source := TenantSource(word); source {
	case FromTenants, FromReleases:
		*t = source
		return nil
	}
	return fmt.Errorf("must be %s or %s", FromTenants, FromReleases)
}

func (t *TenantSource) String() string { return string(*t) }

// Type is shown in the help.
func (t *TenantSource) Type() string { return "source" }

const (
	// tenantKind is the kind of application that the platform's Tenant releases bear.
	tenantKind = "Tenant"
	// releasePrefix begins the name of the release that the platform makes of a Tenant.
	// A release of another name is no Tenant's, whatever its labels say: so there is one
	// for each.
	releasePrefix = "tenant-"
)

// Name is the name that the source's object of a Tenant has.
func (t TenantSource) Name(tenant string) string {
	if t == FromReleases {
		return releasePrefix + tenant
	}
	return tenant
}

// Is says whether an object is one that a Tenant is read from.
func (t TenantSource) Is(object *lineage.Object) bool {
	if t != FromReleases {
		return object.GroupKind == Tenant
	}
	_, ok := tenantName(object.Labels, object.Name)
	return ok && object.GroupKind == HelmRelease
}

// Read gives the Tenant that an object of the source stands for; false for an object
// that stands for none.
func (t TenantSource) Read(object client.Object) (policy.Tenant, bool) {
	switch object := object.(type) {
	case *tenantv1.Tenant:
		return sanitizeTenant(policy.Tenant{
			Namespace: object.Namespace, Name: object.Name,
			Allowed: object.Spec.AllowedAffinityClasses, Default: object.Spec.DefaultAffinityClass,
		})
	case *unstructured.Unstructured:
		if tenant, ok := releaseTenant(object); ok {
			return sanitizeTenant(tenant)
		}
	}
	return policy.Tenant{}, false
}

// sanitizeTenant bounds what a Tenant says, for whoever stored it may not have been held to the
// rules of ours: a list that breaks them allows nothing. False for a Tenant that can
// govern no namespace.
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

// tenantName is the Tenant whose release the labels and the name show it to be.
func tenantName(labels map[string]string, release string) (string, bool) {
	name := labels[lineage.LabelApplicationName]
	return name, labels[lineage.LabelApplicationKind] == tenantKind && name != "" && release == releasePrefix+name
}

// The values of a Tenant's release that are read.
const (
	allowedValue = "allowedAffinityClasses"
	defaultValue = "defaultAffinityClass"
)

// releaseTenant reads the Tenant that a release stands for. Values that cannot be read
// allow nothing: what could not be told is not "no restriction".
func releaseTenant(release *unstructured.Unstructured) (policy.Tenant, bool) {
	name, ok := tenantName(release.GetLabels(), release.GetName())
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

// Kind is the entry of the objects that Tenants are read from.
func (t TenantSource) Kind() *Kind {
	if t == FromReleases {
		return Lookup(HelmRelease)
	}
	return Lookup(Tenant)
}
