package state_test

import (
	"context"
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
)

func set(t *testing.T, s *state.State, kind schema.GroupKind, text string) {
	t.Helper()
	object, _, err := state.Lookup(kind).Decode([]byte(text), "default")
	if err == nil {
		err = s.Set(kind, object)
	}
	if err != nil {
		t.Fatal(err)
	}
}

const tenantRelease = `{"apiVersion":"helm.toolkit.fluxcd.io/v2","kind":"HelmRelease",
	"metadata":{"namespace":"tenant-root","name":"tenant-a","labels":{
		"apps.cozystack.io/application.kind":"Tenant","apps.cozystack.io/application.name":"a"}},
	"spec":{"values":{"allowedAffinityClasses":["dc1"],"defaultAffinityClass":"dc1","secret":"x"}}}`

func TestState_DropsTenantWhenReleaseLosesItsLabels(t *testing.T) {
	s := state.New(state.Options{Tenants: state.FromReleases})
	set(t, s, state.HelmRelease, tenantRelease)
	if got := s.Policy().NamespacePolicy("tenant-a"); !got.Restricted || !got.Allows("dc1") || got.Allows("dc2") {
		t.Fatalf("of the release: %+v", got)
	}
	set(t, s, state.HelmRelease, `{"apiVersion":"helm.toolkit.fluxcd.io/v2","kind":"HelmRelease","metadata":{"namespace":"tenant-root","name":"tenant-a"}}`)
	if got := s.Policy().TenantNamespaces(); len(got) != 0 {
		t.Errorf("tenants remain after the release lost its labels: %v", got)
	}
}

func TestStripRelease_KeepsAllowedClassesOnlyForTenantReleases(t *testing.T) {
	entry := state.Lookup(state.HelmRelease)
	for source, want := range map[state.TenantSource]bool{state.FromReleases: true, state.FromTenants: false} {
		object, _, err := entry.Decode([]byte(tenantRelease), "")
		if err != nil {
			t.Fatal(err)
		}
		entry.Strip(state.Options{Tenants: source}, object)
		_, kept := source.Read(object)
		tenant, _ := state.FromReleases.Read(object)
		if got := len(tenant.Allowed) == 1; got != want || !kept && source == state.FromReleases {
			t.Errorf("%s: the list is kept: %v", source, got)
		}
	}
}

func TestFixed_UnreadKindIsAnError(t *testing.T) {
	reason := errors.New("forbidden")
	for _, kind := range []schema.GroupKind{state.AffinityClass, state.Tenant, state.Namespace} {
		s := state.New(state.Options{})
		fixed := state.Fixed{State: s}
		if _, err := fixed.Current(context.Background(), "a"); err != nil {
			t.Fatal(err)
		}
		s.MarkUnread(kind, "a", reason)
		if _, err := fixed.Current(context.Background(), "a"); !errors.Is(err, reason) {
			t.Errorf("%s of namespace a unread: %v", kind, err)
		}
		if _, err := fixed.Live(context.Background(), "b", nil); err != nil {
			t.Errorf("namespace b was read, but got error %v", err)
		}
		s.MarkUnread(kind, "", reason)
		if _, err := fixed.Live(context.Background(), "b", nil); !errors.Is(err, reason) {
			t.Errorf("%s unread: %v", kind, err)
		}
	}
}

func TestState_NamespaceLabelsSetMode(t *testing.T) {
	s := state.New(state.Options{})
	set(t, s, state.Namespace, `{"metadata":{"name":"a","labels":{"affinity.cozystack.io/enforce":"warn"}}}`)
	if got, ok := s.Policy().Namespace("a"); !ok || got.Mode != policy.Warn {
		t.Errorf("labelled: %v %v", got, ok)
	}
	s.Gone(state.Namespace, types.NamespacedName{Name: "a"})
	if _, ok := s.Policy().Namespace("a"); ok {
		t.Error("a namespace that is gone is governed")
	}
}

func TestInspect_SuggestsClosestField(t *testing.T) {
	deployment := schema.GroupVersionKind{Group: "apps", Version: "v1", Kind: "Deployment"}
	text := `{"apiVersion":"apps/v1","kind":"Deployment","spec":{"template":{"spec":{"nodeSelectr":{"a":"b"},
		"NodeSelector":{"a":"b"},"containers":[{"name":"a","imag":"b"}]}},"replicas":1,"zzzz":1}}`
	findings, err := state.Inspect(deployment, []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	want := []state.Finding{
		{Path: "spec.template.spec.nodeSelectr", Problem: state.UnknownField, Near: "nodeSelector"},
		{Path: "spec.template.spec.NodeSelector", Problem: state.UnknownField, Near: "nodeSelector"},
		{Path: "spec.template.spec.containers[0].imag", Problem: state.UnknownField, Near: "image"},
		{Path: "spec.zzzz", Problem: state.UnknownField},
	}
	if diff := cmp.Diff(want, findings); diff != "" {
		t.Error(diff)
	}
	custom := schema.GroupVersionKind{Group: "example.com", Version: "v1", Kind: "Cache"}
	if findings, err = state.Inspect(custom, []byte(`{"spec":{"a":1}}`)); err != nil || len(findings) != 0 {
		t.Errorf("unknown kind: got %v, %v, want no findings", findings, err)
	}
}

func TestState_PlacesDeferredNodesOnFirstUse(t *testing.T) {
	for name, placed := range map[string]func(*state.State) []string{
		"Placement": func(s *state.State) []string { return s.Placement().NodeNames() },
		"Placed": func(s *state.State) (names []string) {
			s.Placed(func(p *placement.Snapshot) { names = p.NodeNames() })
			return names
		},
		"of a Fork": func(s *state.State) []string { return s.Fork().Placement().NodeNames() },
	} {
		s := state.New(state.Options{Extent: state.TagsOnly, Whole: []schema.GroupKind{state.Node}})
		set(t, s, state.Node, `{"metadata":{"name":"before"}}`)
		set(t, s, state.Node, `{"metadata":{"name":"gone"}}`)
		s.Gone(state.Node, types.NamespacedName{Name: "gone"})
		first := placed(s)
		set(t, s, state.Node, `{"metadata":{"name":"later"}}`)
		if diff := cmp.Diff([][]string{{"before"}, {"before", "later"}}, [][]string{first, placed(s)}); diff != "" {
			t.Errorf("%s:\n%s", name, diff)
		}
	}
}

func TestStripRelease_KeepsOnlyUsedFields(t *testing.T) {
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
	state.Lookup(state.HelmRelease).Strip(state.Options{}, object)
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
