package install

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/entries"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// These tests follow the order of gitops-engine/pkg/sync in Argo CD, which itself is not run. It syncs one wave after
// the other. In a wave it prunes first, applies roles and workloads next, and then webhook configurations and custom
// resources by name.

func syncWave(t *testing.T, object *unstructured.Unstructured) int {
	t.Helper()
	wave, err := strconv.Atoi(cmp.Or(object.GetAnnotations()["argocd.argoproj.io/sync-wave"], "0"))
	objects.Must(t, err)
	return wave
}

func TestArgo_SampleClassesPrecedeWorkloads(t *testing.T) {
	classes, err := platform.Manifests("config/samples/policy-repo/policy")
	if err != nil || len(classes) == 0 {
		t.Fatalf("read %d classes: %v", len(classes), err)
	}
	for _, class := range classes {
		if syncWave(t, class) >= 0 {
			t.Errorf("%s would be created after the workloads", describe(class))
		}
	}
}

// Each of these changes replaces the webhook configurations with others of another name.
func TestArgo_PodsAreReviewedWhileConfigurationsAreReplaced(t *testing.T) {
	render := func(values ...string) map[string]*unstructured.Unstructured {
		rendered, err := platform.RenderedChart(t.Context(), currentChart, values, "webhook/mutating.yaml", "webhook/validating.yaml")
		objects.Must(t, err)
		byName := map[string]*unstructured.Unstructured{}
		for _, object := range rendered {
			byName[describe(object)] = object
		}
		return byName
	}
	current, withLabelKey := render(), render("platformNamespaces.labelKey="+tenantLabel)

	for change, states := range map[string][2]map[string]*unstructured.Unstructured{
		"add labelKey": {current, withLabelKey}, "remove labelKey": {withLabelKey, current},
	} {
		live, target := maps.Clone(states[0]), states[1]
		for _, name := range syncOrder(t, live, target) {
			delete(live, name)
			if object, kept := target[name]; kept {
				live[name] = object
			}
			_, on := entries.Of(slices.Collect(maps.Values(live)))
			for _, entry := range []string{"mutate-pod", "mutate-pod-all", "validate-pod", "validate-pod-all"} {
				if !slices.Contains(on, entry+".affinity.cozystack.io") {
					t.Errorf("%s: after the step for %s, nothing replaces %s", change, name, entry)
				}
			}
		}
	}
}

// syncOrder returns the names of the objects in the order in which they are applied or pruned. Within a wave,
// pruning comes first.
func syncOrder(t *testing.T, live, target map[string]*unstructured.Unstructured) []string {
	t.Helper()
	steps := map[string]int{}
	for name, object := range live {
		steps[name] = 2*syncWave(t, object) - 1
		if strings.Contains(object.GetAnnotations()["argocd.argoproj.io/sync-options"], "PruneLast=true") {
			steps[name] = math.MaxInt
		}
	}
	for name, object := range target {
		steps[name] = 2 * syncWave(t, object)
	}
	return slices.SortedFunc(maps.Keys(steps), func(a, b string) int { return cmp.Or(cmp.Compare(steps[a], steps[b]), cmp.Compare(a, b)) })
}

// The role switches the old policy of waitForServer off before a namespace's Pods stop being marked.
func TestArgo_RolePrecedesWebhooks(t *testing.T) {
	rendered, err := platform.RenderedChart(t.Context(), currentChart, nil, "rbac/server.yaml", "webhook/mutating.yaml")
	objects.Must(t, err)
	role := rendered[slices.IndexFunc(rendered, func(o *unstructured.Unstructured) bool { return describe(o) == "ClusterRole /"+platform.Server })]
	for _, object := range rendered {
		if syncWave(t, object) < syncWave(t, role) {
			t.Errorf("%s would change before the role", describe(object))
		}
	}
}

// The early wave has entries that fail closed, and no server exists yet.
func TestArgo_EarlyWaveAllowsAFirstInstallation(t *testing.T) {
	s := newSyncer(t)
	s.user.createEventually(podstream.Manifests)
	rendered, err := platform.Rendered(t.Context(), []string{"platformNamespaces.mode=deny,crds.install=false", s.certificate})
	objects.Must(t, err)

	early := slices.DeleteFunc(slices.Clone(rendered), func(o *unstructured.Unstructured) bool { return syncWave(t, o) >= 0 })
	s.apply(t, serverSide, early)
	harness.Holds(t, "the early wave is in effect", func() bool {
		out, _ := s.user.try("", "kubectl", "run", "probe", "--image=app", "--namespace=default", "--dry-run=server")
		return strings.Contains(out, "failed calling webhook")
	})

	s.apply(t, serverSide, rendered)
	finishRollout(t)
	startServer(t)
	podstream.WaitUntilEnforced(t, cluster.Client, podstream.All())
}
