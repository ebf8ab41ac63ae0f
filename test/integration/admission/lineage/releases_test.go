package lineage

import (
	"context"
	"maps"
	"path/filepath"
	"testing"

	"github.com/go-logr/logr"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// Flux is installed while the server runs, removed with all its releases, and installed again.
func TestReleaseCache_SurvivesFluxReinstall(t *testing.T) {
	watcher, err := client.NewWithWatch(config, client.Options{Scheme: state.Scheme()})
	if err != nil {
		t.Fatal(err)
	}
	kept := state.New(state.Options{Extent: state.PoliciesOnly})
	releases, watch := kept.Releases(), feed.NewWatch(watcher, kept, logr.Discard())
	hasSynced := func() bool { return watch.HasSynced(state.HelmRelease) }
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- watch.Start(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	harness.Holds(t, "synced without Flux", hasSynced)
	for _, round := range []string{"at first", "after Flux was removed"} {
		flux(t, envtest.InstallCRDs)
		c := admin(t)
		harness.Holds(t, "a release is made "+round, func() bool { return c.Create(t.Context(), release()) == nil })
		harness.Holds(t, "it is watched "+round, func() bool {
			got, ok := releases.Release("default", "web")
			return ok && got.Release.Remote && got.Release.TargetNamespace == "shop" && !got.Release.Ready
		})
		changed := release()
		changed.SetLabels(map[string]string{lineage.LabelApplicationName: "web", "unread": "x"})
		if err := c.Patch(t.Context(), changed, client.Merge); err != nil {
			t.Fatal(err)
		}
		harness.Holds(t, "its change is watched "+round, func() bool {
			got, ok := releases.Release("default", "web")
			return ok && maps.Equal(got.Labels, map[string]string{lineage.LabelApplicationName: "web"})
		})
		flux(t, func(config *rest.Config, options envtest.CRDInstallOptions) ([]*apiextensionsv1.CustomResourceDefinition, error) {
			return nil, envtest.UninstallCRDs(config, options)
		})
		definition := &unstructured.Unstructured{}
		definition.SetGroupVersionKind(apiextensionsv1.SchemeGroupVersion.WithKind("CustomResourceDefinition"))
		harness.Holds(t, "its definition is gone "+round, func() bool {
			return apierrors.IsNotFound(c.Get(t.Context(), client.ObjectKey{Name: "helmreleases.helm.toolkit.fluxcd.io"}, definition))
		})
		harness.Holds(t, "it is gone "+round, func() bool { _, ok := releases.Release("default", "web"); return !ok })
	}
	if !hasSynced() {
		t.Error("a server that was ready must not become unready because Flux comes or goes")
	}
}

func flux(t *testing.T, do func(*rest.Config, envtest.CRDInstallOptions) ([]*apiextensionsv1.CustomResourceDefinition, error)) {
	t.Helper()
	file := filepath.Join("../../../cluster/crd", "helm.toolkit.fluxcd.io_helmreleases.yaml")
	if _, err := do(config, envtest.CRDInstallOptions{Paths: []string{file}, ErrorIfPathMissing: true}); err != nil {
		t.Fatal(err)
	}
}

func release() *unstructured.Unstructured {
	made := state.Lookup(state.HelmRelease).New().(*unstructured.Unstructured)
	made.SetNamespace("default")
	made.SetName("web")
	made.Object["spec"] = map[string]any{
		"interval":        "5m",
		"targetNamespace": "shop",
		"kubeConfig":      map[string]any{"secretRef": map[string]any{"name": "guest"}},
		"chartRef":        map[string]any{"kind": "OCIRepository", "name": "web"},
		"values":          map[string]any{"size": "large"},
	}
	return made
}
