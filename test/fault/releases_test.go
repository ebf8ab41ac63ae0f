package fault_test

import (
	"fmt"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/harness"
	"github.com/cozystack/affinityclass/test/platform"
)

// While the webhook is down, only HelmRelease updates that could change or forge the class are
// blocked. All others succeed, in particular the removal of finalizers.
func TestOutage_OnlyClassChangesOfReleasesAreBlocked(t *testing.T) {
	space := createGovernedNamespace(t, "releases-alone")
	whole := namedRelease(space, "whole", map[string]any{"affinityClass": "dc1", "replicas": int64(1)})
	odd := namedRelease(space, "odd", "a text")
	bare := namedRelease(space, "bare", nil)
	going := namedRelease(space, "going", map[string]any{"affinityClass": "dc1"})
	going.SetFinalizers([]string{"example.org/hold"})
	mustCreate(t, whole, odd, bare, going)
	if label := whole.GetLabels()["apps.cozystack.io/affinity-class"]; label != "dc1" {
		t.Fatalf("the class label was not derived: got %q", label)
	}
	service.remove(platform.Server)
	service.closeConnections()
	defer service.add(platform.Server, installed.URL)
	for _, tt := range []struct {
		name    string
		release *unstructured.Unstructured
		patch   string
		waits   bool
	}{
		{"another value", whole, `{"spec":{"values":{"replicas":2}}}`, false},
		{"the controller's own annotations and finalizer", whole, `{"metadata":{"annotations":{"reconcile.fluxcd.io/requestedAt":"now"},"finalizers":["finalizers.fluxcd.io"]}}`, false},
		{"a finalizer is removed", whole, `{"metadata":{"finalizers":null}}`, false},
		{"another chart", whole, `{"spec":{"chart":{"spec":{"version":"2"}}}}`, false},
		{"suspension", whole, `{"spec":{"suspend":true}}`, false},
		{"another text for values", odd, `{"spec":{"values":"another text"}}`, false},
		{"suspension of one without values", bare, `{"spec":{"suspend":true}}`, false},
		{"another class", whole, `{"spec":{"values":{"affinityClass":"dc2"}}}`, true},
		{"no class", whole, `{"spec":{"values":{"affinityClass":null}}}`, true},
		{"a class by annotation", bare, `{"metadata":{"annotations":{"affinity.cozystack.io/class":"dc2"}}}`, true},
		{"a first class", bare, `{"spec":{"values":{"affinityClass":"dc2"}}}`, true},
		{"values that become an object", odd, `{"spec":{"values":{"affinityClass":"dc2"}}}`, true},
		{"a forged label", whole, `{"metadata":{"labels":{"apps.cozystack.io/affinity-class":"dc2"}}}`, true},
		{"the class label is removed", whole, `{"metadata":{"labels":{"apps.cozystack.io/affinity-class":null}}}`, true},
		{"a forged selector", whole, `{"spec":{"values":{"_scheduling":{"nodeSelector":{"a":"b"}}}}}`, true},
		{"a forged former class", whole, `{"metadata":{"annotations":{"affinity.cozystack.io/previous-class":"dc2"}}}`, true},
		{"another cluster", whole, `{"spec":{"kubeConfig":{"secretRef":{"name":"k"}}}}`, true},
		{"a parent", whole, `{"metadata":{"labels":{"helm.toolkit.fluxcd.io/name":"bare"}}}`, true},
	} {
		err := installed.Client.Patch(t.Context(), tt.release.DeepCopy(), client.RawPatch(types.MergePatchType, []byte(tt.patch)))
		if waited := err != nil && strings.Contains(err.Error(), "failed calling webhook"); waited != tt.waits || !waited && err != nil {
			t.Errorf("%s: got %v, want blocked=%v", tt.name, err, tt.waits)
		}
	}
	must(t, func() error { return installed.Client.Delete(t.Context(), going) })
	release := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"finalizers":null}}`))
	must(t, func() error {
		return client.IgnoreNotFound(installed.Client.Patch(t.Context(), going.DeepCopy(), release))
	})
	harness.Eventually(t, func() error {
		err := installed.Client.Get(t.Context(), client.ObjectKeyFromObject(going), going.DeepCopy())
		if apierrors.IsNotFound(err) {
			return nil
		}
		return fmt.Errorf("the deleted release still exists: %w", err)
	})
}

func namedRelease(namespace, name string, values any) *unstructured.Unstructured {
	spec := map[string]any{"interval": "5m", "chart": map[string]any{"spec": map[string]any{
		"chart": "web", "sourceRef": map[string]any{"kind": "HelmRepository", "name": "examples"}}}}
	if values != nil {
		spec["values"] = values
	}
	release := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease", "spec": spec,
		"metadata": map[string]any{"namespace": namespace, "name": name},
	}}
	return release
}
