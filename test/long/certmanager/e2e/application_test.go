package e2e_test

import (
	"errors"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// createApplication creates a governed namespace with a HelmRelease of class dc1, and waits until
// the class is enforced.
func (w *world) createApplication(t *testing.T) {
	t.Helper()
	if err := w.cp.CreateNamespace(t.Context(), shop, map[string]string{"affinity.cozystack.io/enforce": "deny"}); err != nil {
		t.Fatal(err)
	}
	class := objects.Class("dc1", map[string]string{zone: "dc1"})
	release := objects.Release(shop, "web", map[string]any{"interval": "5m", "chartRef": map[string]any{"kind": "HelmChart", "name": "web"}})
	release.SetLabels(map[string]string{
		policy.ClassLabel:             "dc1",
		lineage.LabelApplicationGroup: "apps.cozystack.io", lineage.LabelApplicationKind: "Bucket", lineage.LabelApplicationName: "web",
	})
	w.create(t, class, release)
	harness.Eventually(t, func() error { return checkDenied(w.Client.Create(t.Context(), badPod(), client.DryRunAll)) })
	if err := w.Client.Create(t.Context(), goodPod(), client.DryRunAll); err != nil {
		t.Fatalf("a Pod that satisfies its class: %v", err)
	}
}

func fluxLabels() map[string]string {
	return map[string]string{lineage.LabelFluxName: "web", lineage.LabelFluxNamespace: shop}
}

// goodPod returns a Pod that satisfies the class of its release.
func goodPod() *corev1.Pod {
	pod := badPod()
	pod.Name = "good"
	pod.Spec.NodeSelector = map[string]string{zone: "dc1"}
	return pod
}

// badPod contradicts that class, so injection cannot repair it.
func badPod() *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: shop, Name: "bad", Labels: fluxLabels()},
		Spec:       corev1.PodSpec{NodeSelector: map[string]string{zone: "dc2"}, Containers: []corev1.Container{{Name: "c", Image: "i"}}},
	}
}

// checkDenied returns nil if err is a denial for violating the class.
func checkDenied(err error) error {
	switch {
	case err == nil:
		return errors.New("a Pod that violates its class was admitted")
	case apierrors.IsForbidden(err) && strings.Contains(err.Error(), `class "dc1"`):
		return nil
	}
	return err
}
