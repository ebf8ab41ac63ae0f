package state_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

func TestTenantSource_ReadsTenantFromRelease(t *testing.T) {
	release := func(name, kind string, values any) *unstructured.Unstructured {
		u := state.Lookup(state.HelmRelease).New().(*unstructured.Unstructured)
		u.SetNamespace("tenant-root")
		u.SetName(name)
		u.SetLabels(map[string]string{"apps.cozystack.io/application.kind": kind, "apps.cozystack.io/application.name": "acme"})
		u.Object["spec"] = map[string]any{"values": values}
		return u
	}
	unnamed := release("tenant-acme", "Tenant", map[string]any{"allowedAffinityClasses": []any{"dc1"}})
	unnamed.SetLabels(map[string]string{"apps.cozystack.io/application.kind": "Tenant"})

	for _, tt := range []struct {
		name    string
		release *unstructured.Unstructured
		want    *policy.Tenant
	}{
		{"both fields", release("tenant-acme", "Tenant", map[string]any{"allowedAffinityClasses": []any{"dc1"}, "defaultAffinityClass": "dc1"}),
			&policy.Tenant{Namespace: "tenant-root", Name: "acme", Allowed: []string{"dc1"}, Default: "dc1"}},
		{"no values restrict nothing", release("tenant-acme", "Tenant", nil), &policy.Tenant{Namespace: "tenant-root", Name: "acme"}},
		{"an empty list allows nothing", release("tenant-acme", "Tenant", map[string]any{"allowedAffinityClasses": []any{}}),
			&policy.Tenant{Namespace: "tenant-root", Name: "acme", Allowed: []string{}}},
		{"a list that cannot be read allows nothing", release("tenant-acme", "Tenant", map[string]any{"allowedAffinityClasses": []any{"dc1", 7.0}}),
			&policy.Tenant{Namespace: "tenant-root", Name: "acme", Allowed: []string{}}},
		{"a string instead of a list allows nothing", release("tenant-acme", "Tenant", map[string]any{"allowedAffinityClasses": "dc1"}),
			&policy.Tenant{Namespace: "tenant-root", Name: "acme", Allowed: []string{}}},
		{"values that are no object allow nothing", release("tenant-acme", "Tenant", "dc1"),
			&policy.Tenant{Namespace: "tenant-root", Name: "acme", Allowed: []string{}}},
		{"the root is found whatever its name label", release("tenant-root", "Tenant", map[string]any{"allowedAffinityClasses": []any{"dc1"}}),
			&policy.Tenant{Namespace: "tenant-root", Name: "root", Allowed: []string{"dc1"}}},
		{"a root that cannot be understood allows nothing", release("tenant-root", "", map[string]any{"allowedAffinityClasses": "dc1"}),
			&policy.Tenant{Namespace: "tenant-root", Name: "root", Allowed: []string{}}},
		{"the name label is not needed", unnamed, &policy.Tenant{Namespace: "tenant-root", Name: "acme", Allowed: []string{"dc1"}}},
		{"the name label cannot claim another Tenant", release("tenant-other", "Tenant", nil), &policy.Tenant{Namespace: "tenant-root", Name: "other"}},
		{"another application is no Tenant", release("tenant-acme", "Bucket", nil), nil},
		{"a release with another name is no Tenant", release("mine", "Tenant", nil), nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got, ok := state.FromReleases.Read(tt.release)
			if ok != (tt.want != nil) {
				t.Fatalf("got %+v", got)
			}
			if ok {
				if diff := cmp.Diff(*tt.want, got); diff != "" {
					t.Error(diff)
				}
			}
		})
	}
}

func TestTenantSource_SetRejectsUnknownValue(t *testing.T) {
	source := state.FromTenants
	if err := source.Set("helmrelease"); err == nil || source != state.FromTenants {
		t.Errorf("an unknown source was accepted: %v", source)
	}
	if err := source.Set("helmreleases"); err != nil || source != state.FromReleases {
		t.Errorf("%v, %v", source, err)
	}
}
