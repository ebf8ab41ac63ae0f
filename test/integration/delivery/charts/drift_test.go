package charts_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// Flux must not take the class for drift, and must keep the class when it corrects real drift.
func TestDrift_CorrectionKeepsTheClass(t *testing.T) {
	t.Parallel()
	for form, r := range map[string]release{
		"scheduling":   {chart: "web"},
		"values":       {chart: small + "closed", annotations: valuePaths("nodeSelector: nodeSelector")},
		"postRenderer": {chart: small + "closed"},
		"pod":          {chart: small + "closed"},
		"none":         {chart: small + "closed", values: map[string]any{"nodeSelector": map[string]any{zone: "dc1"}}},
	} {
		t.Run(form, func(t *testing.T) {
			t.Parallel()
			r.namespace = "drift-" + strings.ToLower(form)
			if r.annotations == nil {
				r.annotations = map[string]string{delivery.FormAnnotation: form}
			}
			r.deployWithClass(t, "dc1")
			installed := r.deployment(t)

			r.patch(t, `{"spec":{"driftDetection":{"mode":"enabled"}}}`)
			status := fmt.Sprint(r.reconcile(t).Object["status"])
			if generation := r.deployment(t).Generation; generation != installed.Generation || !strings.Contains(status, "NoDriftDetected") {
				t.Errorf("without drift, the Deployment went from generation %d to %d, and the release has the status %s", installed.Generation, generation, status)
			}

			drifted := installed.DeepCopy()
			drifted.Spec.Template.Spec.NodeSelector = nil
			drifted.Spec.Template.Spec.Containers[0].Image = "drifted"
			objects.Must(t, world.Client.Patch(t.Context(), drifted, client.MergeFrom(installed)))
			r.reconcile(t)
			if diff := cmp.Diff(installed.Spec.Template, r.deployment(t).Spec.Template); diff != "" {
				t.Errorf("the Pod template (-installed +corrected):\n%s", diff)
			}
			r.awaitRunningIn(t, "dc1")
		})
	}
}

func (r release) deployment(t *testing.T) *appsv1.Deployment {
	t.Helper()
	found := &appsv1.Deployment{}
	objects.Must(t, world.Client.Get(t.Context(), client.ObjectKey{Namespace: r.namespace, Name: "app"}, found))
	return found
}

// reconcile asks helm-controller to reconcile the release, and returns the release once it has.
func (r release) reconcile(t *testing.T) *unstructured.Unstructured {
	t.Helper()
	requested := time.Now().Format(time.RFC3339Nano)
	r.patch(t, fmt.Sprintf(`{"metadata":{"annotations":{"reconcile.fluxcd.io/requestedAt":%q}}}`, requested))

	object := r.object()
	harness.Eventually(t, func() error {
		if err := world.Client.Get(t.Context(), client.ObjectKeyFromObject(object), object); err != nil {
			return err
		}
		if handled, _, _ := unstructured.NestedString(object.Object, "status", "lastHandledReconcileAt"); handled != requested {
			return fmt.Errorf("helm-controller has not handled the request: %v", object.Object["status"])
		}
		return nil
	})
	return object
}
