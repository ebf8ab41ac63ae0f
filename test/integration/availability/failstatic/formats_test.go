package failstatic_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

const (
	mutating   = "MutatingAdmissionPolicy"
	validating = "ValidatingAdmissionPolicy"
)

// replayObjects returns the replay policies and the leader's ClusterRole among the objects, by kind.
func replayObjects(objects []*unstructured.Unstructured) map[string]*unstructured.Unstructured {
	byKind := map[string]*unstructured.Unstructured{}
	for _, object := range objects {
		if object.GetKind() == "ClusterRole" || strings.HasSuffix(object.GetName(), "-replay") {
			byKind[object.GetKind()] = object
		}
	}
	return byKind
}

func storedReplay(t *testing.T, namespace string) *unstructured.Unstructured {
	t.Helper()
	object := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityReplay"}}
	objects.Must(t, installed.Client.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: "decisions"}, object))
	return object
}

func awaitFormat(t *testing.T, namespace string, compact bool) {
	t.Helper()
	harness.Holds(t, fmt.Sprintf("the decisions of %s are stored with compact=%t", namespace, compact), func() bool {
		_, found, _ := unstructured.NestedMap(storedReplay(t, namespace).Object, "spec", "compact")
		return found == compact
	})
}

// deniedBy returns the name of the policy that denies a Pod, without the chart's prefix, or "".
func deniedBy(t *testing.T, pod *corev1.Pod) string {
	_, err := dryRun(t, pod)
	if err == nil {
		return ""
	}
	_, rest, _ := strings.Cut(err.Error(), "'"+platform.Server+"-")
	name, _, _ := strings.Cut(rest, "'")
	return name
}

// Helm changes one object at a time, and the server can be down at any step.
func TestReplay_SurvivesUpgradeAndRollback(t *testing.T) {
	released, err := platform.Manifests("test/integration/availability/failstatic/testdata/f84eb808")
	objects.Must(t, err)
	rendered, err := platform.Rendered(t.Context(), []string{"failStatic=true", "failStaticReplay=true"}, "policy/replay*")
	objects.Must(t, err)
	old, current := replayObjects(released), replayObjects(rendered)
	apply := func(from map[string]*unstructured.Unstructured, kinds ...string) {
		for _, kind := range kinds {
			objects.Must(t, installed.Apply(context.WithoutCancel(t.Context()), from[kind].DeepCopy()))
		}
	}
	defer apply(current, mutating, validating, "ClusterRole")

	govern(t, "inline", true, "eu")
	govern(t, "compact", true, "eu")
	inline, compact := createSet(t, "inline", "web", nil), createSet(t, "compact", "web", nil)
	awaitCoverage(t, "inline", map[string]string{"web": ""})
	awaitCoverage(t, "compact", map[string]string{"web": ""})
	awaitFormat(t, "compact", true)
	compactSpec := storedReplay(t, "compact").Object["spec"]
	byServer, err := dryRun(t, inline)
	objects.Must(t, err)

	// The leader writes what the policies can read, whichever object a rollback changes first.
	for _, kind := range []string{mutating, validating, "ClusterRole"} {
		apply(old, kind)
		awaitFormat(t, "inline", false)
		apply(current, kind)
		awaitFormat(t, "inline", true)
	}
	apply(old, "ClusterRole")
	awaitFormat(t, "inline", false)

	duringOutage(t, func() {
		config, err := cp.ConfigFor(platform.Account)
		objects.Must(t, err)
		server, err := client.New(config, client.Options{})
		objects.Must(t, err)
		object := storedReplay(t, "compact")
		object.Object["spec"] = compactSpec
		objects.Must(t, server.Update(t.Context(), object))
		awaitAdmission(t, compact, true)
		replayed, err := dryRun(t, compact)
		objects.Must(t, err)

		// Old policies deny the Pods of a compact object, which also shows when each step is in effect.
		for _, step := range []struct {
			from             map[string]*unstructured.Unstructured
			kind             string
			probe            *corev1.Pod
			deniedBy, status string
		}{
			{old, mutating, compact, "fail-static", "NotPublished"},
			{old, validating, replayed, "fail-static-replay", "NotPublished"},
			{current, mutating, compact, "fail-static-replay", "NotPublished"},
			{current, validating, compact, "", ""},
		} {
			apply(step.from, step.kind)
			harness.Holds(t, "the "+step.kind+" is in effect", func() bool { return deniedBy(t, step.probe) == step.deniedBy })
			awaitCoverage(t, "compact", map[string]string{"web": step.status})
			stored, err := dryRun(t, inline)
			objects.Must(t, err)
			if diff := cmp.Diff(byServer, stored, ignoreMarks, cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("after a change of the %s (-server +replayed):\n%s", step.kind, diff)
			}
		}
	})
}
