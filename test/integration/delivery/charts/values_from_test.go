package charts_test

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// A release is applied before the ConfigMap that names its class. Its class must track that
// ConfigMap.
func TestValuesFrom_ClassTracksConfigMap(t *testing.T) {
	t.Parallel()
	r := release{chart: small + "places", namespace: "taken", valuesFrom: "common", annotations: valuePaths("{web.nodeSelector: nodeSelector, worker.pod.nodeSelector: nodeSelector}")}
	if err := cp.CreateNamespace(t.Context(), r.namespace, withoutInjection()); err != nil {
		t.Fatal(err)
	}
	object := r.object()
	object.SetLabels(application())
	object.SetAnnotations(r.annotations)
	if err := world.Client.Create(t.Context(), object, client.DryRunAll); err != nil {
		t.Fatalf("a dry run, as GitOps does before it writes anything: %v", err)
	}
	if err := world.Client.Create(t.Context(), object); err != nil {
		t.Fatal(err)
	}
	if source := object.GetAnnotations()[policy.SourceAnnotation]; source != string(policy.FromValuesFrom) || object.GetLabels()[policy.ClassLabel] != "" {
		t.Errorf("before the ConfigMap it has class %q, by %q", object.GetLabels()[policy.ClassLabel], source)
	}
	common := &corev1.ConfigMap{Data: map[string]string{"values.yaml": "affinityClass: dc1"}}
	common.Namespace, common.Name = r.namespace, "common"
	if err := world.Client.Create(t.Context(), common); err != nil {
		t.Fatal(err)
	}
	r.awaitRunningIn(t, "dc1")
	common.Data["values.yaml"] = "affinityClass: dc2"
	if err := world.Client.Update(t.Context(), common); err != nil {
		t.Fatal(err)
	}
	r.patch(t, `{"spec":{"values":{"note":"any change"}}}`)
	harness.Eventually(t, func() error {
		if err := world.Client.Get(t.Context(), client.ObjectKeyFromObject(object), object); err != nil {
			return err
		}
		if class := object.GetLabels()[policy.ClassLabel]; class != "dc2" {
			return fmt.Errorf("the release has class %q", class)
		}
		return nil
	})
	r.awaitRunningIn(t, "dc2")
}
