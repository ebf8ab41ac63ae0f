package charts_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

const small = "test/integration/delivery/charts/testdata/"

// valuePaths returns the annotations that deliver a class to the given chart paths.
func valuePaths(places string) map[string]string {
	return map[string]string{delivery.ValuesAnnotation: places}
}

// Each release is installed in one class and moved to a second. It then fails to move to a third and
// is rolled back. Finally its class is removed.
func TestDelivery_AllModes(t *testing.T) {
	t.Parallel()
	lost := objects.Class("lost", map[string]string{zone: "lost"})
	if err := world.Client.Create(t.Context(), lost); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		name string
		release
		stuck bool // a StatefulSet waits until its unschedulable Pod is deleted
	}{
		{"values", release{chart: small + "closed", annotations: valuePaths("nodeSelector: nodeSelector"), values: map[string]any{"replicas": int64(1)}}, false},
		{"values-below", release{chart: small + "closed-below", annotations: valuePaths("controller.nodeSelector: nodeSelector")}, false},
		{"values-global", release{chart: small + "global", annotations: valuePaths("global.nodeSelector: nodeSelector")}, false},
		{"values-several", release{chart: small + "places", annotations: valuePaths("{web.nodeSelector: nodeSelector, worker.pod.nodeSelector: nodeSelector}")}, false},
		{"renderer", release{chart: small + "closed", annotations: map[string]string{delivery.FormAnnotation: "postRenderer"}}, false},
		{"renderer-stateful", release{chart: small + "stateful", annotations: map[string]string{delivery.FormAnnotation: "postRenderer"}, values: map[string]any{}}, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			r := tt.release
			r.namespace = "form-" + tt.name
			r.deployWithClass(t, "dc1")
			r.awaitRunningIn(t, "dc1")
			r.moveTo(t, "dc2", "")
			r.awaitRunningIn(t, "dc2")
			r.moveTo(t, "lost", withShortTimeout)
			await := func(check func() error) {
				t.Helper()
				harness.Eventually(t, func() error {
					if tt.stuck { // in every step, because Flux retries the failed upgrade after the rollback
						r.deleteUnschedulablePods(t)
					}
					return check()
				})
			}
			await(func() error { return r.rolledBack(t) })
			await(func() error { return r.runningIn(t, "dc2") })
			r.patch(t, `{"metadata":{"annotations":{"affinity.cozystack.io/class":null}}}`)
			await(func() error { return r.runningIn(t, "") })
			r.assertNoDenials(t)
			r.assertNothingDerived(t)
		})
	}
}

// deleteUnschedulablePods deletes the unschedulable Pods, as an administrator would have to.
func (r release) deleteUnschedulablePods(t *testing.T) {
	t.Helper()
	for _, pod := range r.workers(t) {
		if pod.Spec.NodeSelector[zone] != "lost" {
			continue
		}
		if err := world.Client.Delete(t.Context(), &pod); client.IgnoreNotFound(err) != nil {
			t.Fatal(err)
		}
	}
}

// With delivery disabled, the user sets the placement in the values, and the Pods are still
// validated.
func TestDelivery_DisabledStillValidates(t *testing.T) {
	t.Parallel()
	by := func(in string) string { return fmt.Sprintf(`,"spec":{"values":{"nodeSelector":{%q:%q}}}`, zone, in) }
	r := release{
		chart: small + "closed", namespace: "form-none", annotations: map[string]string{delivery.FormAnnotation: "none"},
		values: map[string]any{"nodeSelector": map[string]any{zone: "dc1"}},
	}
	r.deployWithClass(t, "dc1")
	r.awaitRunningIn(t, "dc1")
	r.moveTo(t, "dc2", by("dc2"))
	r.awaitRunningIn(t, "dc2")
	r.patch(t, `{"metadata":{"annotations":{"affinity.cozystack.io/class":null}},"spec":{"values":{"nodeSelector":null}}}`)
	r.awaitRunningIn(t, "")
	r.assertNoDenials(t)
	r.values = map[string]any{}
	r.assertNothingDerived(t)
}

// awaitRunningIn waits until the release is ready and all its Pods run restricted to the given
// zone, or unrestricted if the zone is empty.
func (r release) awaitRunningIn(t *testing.T, in string) {
	t.Helper()
	harness.Eventually(t, func() error { return r.runningIn(t, in) })
}

func (r release) runningIn(t *testing.T, in string) error {
	t.Helper()
	pods := r.workers(t)
	if len(pods) == 0 {
		return fmt.Errorf("there is no Pod")
	}
	for i := range pods {
		if pod := &pods[i]; pod.Spec.NodeName == "" || pod.Spec.NodeSelector[zone] != in || in != "" && pod.Spec.NodeName != in {
			return fmt.Errorf("Pod %s is on node %q, held to %q", pod.Name, pod.Spec.NodeName, pod.Spec.NodeSelector[zone])
		}
	}
	return nil
}

// assertNothingDerived fails if the release contains anything derived, apart from the server's
// bookkeeping.
func (r release) assertNothingDerived(t *testing.T) {
	t.Helper()
	stored, written := r.object(), r.object()
	if err := world.Client.Get(t.Context(), client.ObjectKeyFromObject(stored), stored); err != nil {
		t.Fatal(err)
	}
	for _, field := range []string{"values", "postRenderers"} {
		want, _, _ := unstructured.NestedFieldNoCopy(written.Object, "spec", field)
		got, _, _ := unstructured.NestedFieldNoCopy(stored.Object, "spec", field)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("spec.%s (-written +left):\n%s", field, diff)
		}
	}
	if record, left := stored.GetAnnotations()[delivery.RecordAnnotation]; left {
		t.Errorf("the record is left: %s", record)
	}
}

// If the chart's schema rejects the derived values, an Event on the release explains the fix.
func TestDelivery_ClosedSchemaRecordsEvent(t *testing.T) {
	t.Parallel()
	r := release{chart: small + "closed", namespace: "closed-schema", annotations: map[string]string{"affinity.cozystack.io/class": "dc1"}}
	if err := cp.CreateNamespace(t.Context(), r.namespace, withoutInjection()); err != nil {
		t.Fatal(err)
	}
	object := r.object()
	object.SetAnnotations(r.annotations)
	if err := world.Client.Create(t.Context(), object); err != nil {
		t.Fatal(err)
	}
	r.awaitEvent(t, "SchemaClosed", "HelmRelease", delivery.ClosedSchemaAdvice)
}

// A GitOps controller reapplies the same object while another manager owns one field. The derived
// fields must survive, and nothing may change after the first round.
func TestDelivery_StableUnderServerSideApply(t *testing.T) {
	t.Parallel()
	const namespace = "two-writers"
	if err := cp.CreateNamespace(t.Context(), namespace, withoutInjection()); err != nil {
		t.Fatal(err)
	}
	for form, notes := range map[string]map[string]string{
		"scheduling": nil, "values": valuePaths("{nodeSelector: nodeSelector, tolerations: tolerations, affinity: affinity}"), "renderer": {delivery.FormAnnotation: "postRenderer"},
	} {
		t.Run(form, func(t *testing.T) {
			t.Parallel()
			r := release{chart: small + "closed", namespace: namespace, values: map[string]any{
				"nodeSelector": map[string]any{zone: "dc2", "disk": "ssd"}, "tolerations": []any{map[string]any{"key": "a", "operator": "Exists"}},
			}}
			var generation int64
			for round := range 10 {
				whole := r.object()
				whole.SetName(strings.ToLower(form))
				whole.SetLabels(nil)
				whole.SetAnnotations(map[string]string{"affinity.cozystack.io/class": "dc1"})
				for key, value := range notes {
					whole.SetAnnotations(map[string]string{"affinity.cozystack.io/class": "dc1", key: value})
				}
				spec := whole.Object["spec"].(map[string]any)
				spec["suspend"] = true
				apply(t, whole, "gitops")
				part := r.object()
				part.SetName(whole.GetName())
				part.SetLabels(nil)
				part.Object["spec"] = map[string]any{"interval": "5m", "values": map[string]any{"replicas": int64(3)}}
				apply(t, part, "tuner")
				if now := part.GetGeneration(); round == 0 {
					generation = now
				} else if now != generation {
					t.Fatalf("round %d: generation %d after %d", round, now, generation)
				}
				time.Sleep(time.Second) // managedFields timestamps have a resolution of one second
			}
		})
	}
}

func apply(t *testing.T, object *unstructured.Unstructured, manager string) {
	t.Helper()
	if err := world.Client.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(object), client.FieldOwner(manager), client.ForceOwnership); err != nil {
		t.Fatal(err)
	}
}
