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

// recommendedValues restores the defaults that platform.Rendered turns off.
const recommendedValues = "platformNamespaces.all=true,platformNamespaces.inject=true,reservedNodes.mode=deny,waitForServer=true"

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

func TestArgo_PodsAreInjectedWhilePodLabelsChanges(t *testing.T) {
	render := func(podLabels bool) map[string]*unstructured.Unstructured {
		rendered, err := platform.Rendered(t.Context(), []string{recommendedValues, "server.podLabels=" + strconv.FormatBool(podLabels)}, "webhook/mutating.yaml")
		objects.Must(t, err)
		byName := map[string]*unstructured.Unstructured{}
		for _, object := range rendered {
			byName[object.GetName()] = object
		}
		return byName
	}

	for _, podLabels := range []bool{true, false} {
		live, target := render(!podLabels), render(podLabels)
		waves := map[string]int{}
		for name, object := range live {
			waves[name] = math.MinInt
			if strings.Contains(object.GetAnnotations()["argocd.argoproj.io/sync-options"], "PruneLast=true") {
				waves[name] = math.MaxInt
			}
		}
		for name, object := range target {
			waves[name] = syncWave(t, object)
		}
		order := slices.SortedFunc(maps.Keys(waves), func(a, b string) int { return cmp.Or(cmp.Compare(waves[a], waves[b]), cmp.Compare(a, b)) })

		for _, name := range order {
			delete(live, name)
			if object, kept := target[name]; kept {
				live[name] = object
			}
			_, on := entries.Of(slices.Collect(maps.Values(live)))
			for _, entry := range []string{"mutate-pod", "mutate-pod-all"} {
				if !slices.Contains(on, entry+".affinity.cozystack.io") && !slices.Contains(on, entry+"-inject.affinity.cozystack.io") {
					t.Errorf("podLabels=%t: after the step for %s, nothing replaces %s", podLabels, name, entry)
				}
			}
		}
	}
}

// The role switches the old policy of waitForServer off before a namespace's Pods stop being marked.
func TestArgo_RolePrecedesWebhooks(t *testing.T) {
	for _, podLabels := range []string{"server.podLabels=true", "server.podLabels=false"} {
		rendered, err := platform.Rendered(t.Context(), []string{recommendedValues, podLabels}, "rbac/server.yaml", "webhook/mutating.yaml")
		objects.Must(t, err)
		role := rendered[slices.IndexFunc(rendered, func(o *unstructured.Unstructured) bool { return describe(o) == "ClusterRole /"+platform.Server })]
		for _, object := range rendered {
			if syncWave(t, object) < syncWave(t, role) {
				t.Errorf("%s: %s would change before the role", podLabels, describe(object))
			}
		}
	}
}

// The early wave has entries that fail closed, and no server exists yet.
func TestArgo_EarlyWaveAllowsAFirstInstallation(t *testing.T) {
	s := newSyncer(t)
	s.user.createEventually(podstream.Manifests)
	rendered, err := platform.Rendered(t.Context(), []string{recommendedValues, "platformNamespaces.mode=deny,server.podLabels=false,crds.install=false", s.certificate})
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
