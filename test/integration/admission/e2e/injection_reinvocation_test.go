package e2e_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	registrationv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// A later webhook replaces the node selector, so the API server invokes our webhook again.
func TestInjection_SurvivesLaterWebhook(t *testing.T) {
	ns := createNamespace(t, "reinjected", map[string]string{policy.EnforceLabel: "deny", policy.InjectLabel: "true"})
	called := laterWebhook{ns, registrationv1.NeverReinvocationPolicy, func(*corev1.Pod) []map[string]any {
		return []map[string]any{{"op": "add", "path": "/spec/nodeSelector", "value": map[string]string{"disk": "ssd"}}}
	}}.start(t)
	pod := podOf(ns, "web")
	pod.Spec.NodeSelector, pod.Annotations = nil, map[string]string{policy.ClassAnnotation: "dc1"}
	harness.Eventually(t, func() error {
		if err := env.Client.Create(t.Context(), pod.DeepCopy(), client.DryRunAll); err != nil {
			return err
		}
		return called()
	})
	if err := env.Client.Create(t.Context(), pod, client.DryRunAll); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(map[string]string{"disk": "ssd", zone: "dc1"}, pod.Spec.NodeSelector); diff != "" {
		t.Errorf("the node selector (-want +got):\n%s", diff)
	}
}
