package state_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
)

func TestATenantIsReadFromItsRelease(t *testing.T) {
	release := func(name, kind string, values any) *unstructured.Unstructured {
		u := state.Lookup(state.HelmRelease).New().(*unstructured.Unstructured)
		u.SetNamespace("tenant-root")
		u.SetName(name)
		u.SetLabels(map[string]string{"apps.cozystack.io/application.kind": kind, "apps.cozystack.io/application.name": "acme"})
		u.Object["spec"] = map[string]any{"values": values}
		return u
	}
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
		{"a list that is none allows nothing", release("tenant-acme", "Tenant", map[string]any{"allowedAffinityClasses": "dc1"}),
			&policy.Tenant{Namespace: "tenant-root", Name: "acme", Allowed: []string{}}},
		{"values that are no object allow nothing", release("tenant-acme", "Tenant", "dc1"),
			&policy.Tenant{Namespace: "tenant-root", Name: "acme", Allowed: []string{}}},
		{"another application is no Tenant", release("tenant-acme", "Bucket", nil), nil},
		{"nor is a release of another name", release("mine", "Tenant", nil), nil},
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

func TestACutKeepsWhatIsReadAndNothingElse(t *testing.T) {
	whole := map[string]any{
		"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease",
		"metadata": map[string]any{
			"name": "web", "namespace": "shop", "generation": int64(7), "deletionTimestamp": "2026-01-01T00:00:00Z",
			"labels":        map[string]any{lineage.LabelFluxName: "b"},
			"annotations":   map[string]any{policy.ClassAnnotation: "d", "kubectl.kubernetes.io/last-applied-configuration": "{}"},
			"managedFields": []any{map[string]any{"manager": "helm"}},
		},
		"spec": map[string]any{
			"targetNamespace": "zoo", "values": map[string]any{"password": "x", "_scheduling": map[string]any{"affinityClass": "dc1"}},
			"valuesFrom": []any{
				map[string]any{"kind": "Secret", "name": "hidden", "targetPath": "password"}, map[string]any{"kind": "ConfigMap", "name": "common"},
			},
			"chart":      map[string]any{"spec": map[string]any{"chart": "traefik", "version": "1.x"}},
			"kubeConfig": map[string]any{"secretRef": map[string]any{"name": "guest"}},
		},
		"status": map[string]any{
			"observedGeneration": int64(6), "history": []any{"long"},
			"conditions": []any{
				map[string]any{"type": "Released", "status": "True"},
				map[string]any{"type": "Ready", "status": "True", "message": "long"},
			},
		},
	}
	before := lineage.FromRelease(&unstructured.Unstructured{Object: whole}, whole)
	object := &unstructured.Unstructured{Object: whole}
	state.Lookup(state.HelmRelease).Cut(state.Options{}, object)
	if diff := cmp.Diff(before, lineage.FromRelease(object, object.Object)); diff != "" {
		t.Errorf("whole (-), trimmed (+):\n%s", diff)
	}
	want := map[string]any{
		"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease",
		"metadata": map[string]any{
			"name": "web", "namespace": "shop", "generation": int64(7), "deletionTimestamp": "2026-01-01T00:00:00Z",
			"labels": map[string]any{lineage.LabelFluxName: "b"}, "annotations": map[string]any{policy.ClassAnnotation: "d"},
		},
		"spec": map[string]any{
			"targetNamespace": "zoo", "kubeConfig": map[string]any{}, "chart": map[string]any{"spec": map[string]any{"chart": "traefik"}},
			"values": map[string]any{"_scheduling": map[string]any{}}, "valuesFrom": []any{map[string]any{"kind": "ConfigMap"}},
		},
		"status": map[string]any{
			"observedGeneration": int64(6), "conditions": []any{map[string]any{"type": "Ready", "status": "True"}},
		},
	}
	if diff := cmp.Diff(want, object.Object); diff != "" {
		t.Errorf("wanted (-), got (+):\n%s", diff)
	}
}
