package failstatic_test

import (
	"maps"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// The server no longer writes the inline format, so the test converts the stored decision.
func TestReplay_ReadsTheInlineFormat(t *testing.T) {
	govern(t, "inline", true, "eu")
	pod := createSet(t, "inline", "web", nil)
	awaitCoverage(t, "inline", map[string]string{"web": ""})
	byServer, err := dryRun(t, pod)
	objects.Must(t, err)

	duringOutage(t, func() {
		config, err := cp.ConfigFor(platform.Account)
		objects.Must(t, err)
		server, err := client.New(config, client.Options{})
		objects.Must(t, err)
		object := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityReplay"}}
		objects.Must(t, server.Get(t.Context(), client.ObjectKey{Namespace: "inline", Name: "decisions"}, object))

		first := func(list string) map[string]any {
			items, _, err := unstructured.NestedSlice(object.Object, "spec", "compact", list)
			objects.Must(t, err)
			return items[0].(map[string]any)
		}
		decision := first("decisions")
		maps.Copy(decision, first("labels"))
		decision["ownerReferences"] = pod.OwnerReferences
		decision["record"] = byServer.Annotations["affinity.cozystack.io/injected"]
		decision["addSpread"] = byServer.Spec.TopologySpreadConstraints
		objects.Must(t, unstructured.SetNestedField(decision, byServer.Labels[affinityclass.WorkloadLabel], "addLabels", affinityclass.WorkloadLabel))

		unstructured.RemoveNestedField(object.Object, "spec", "compact")
		objects.Must(t, server.Update(t.Context(), object))
		awaitAdmission(t, pod, false)

		object.Object["spec"].(map[string]any)["owners"] = map[string]any{string(pod.OwnerReferences[0].UID): []any{decision}}
		objects.Must(t, server.Update(t.Context(), object))
		awaitAdmission(t, pod, true)
		replayed, err := dryRun(t, pod)
		objects.Must(t, err)
		if diff := cmp.Diff(byServer, replayed, ignoreMarks, cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("(-server +replayed):\n%s", diff)
		}
	})
}
