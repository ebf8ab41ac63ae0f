package clusterwide_test

import (
	"errors"
	"fmt"
	"net/http"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// Each namespace has the name of its mode.
func TestModes_DefaultInstallation(t *testing.T) {
	c := start(t)
	c.createNamespace(t, "standard", "")
	for _, mode := range []string{"warn", "audit", "deny"} {
		c.createNamespace(t, mode, "labels: {affinity.cozystack.io/enforce: "+mode+"}")
	}
	for _, mode := range []string{"standard", "warn", "audit", "deny"} {
		c.await(t, 0, "^"+mode+"$", "", "kubectl get namespaceaffinity namespace -o jsonpath={.status.mode} -n "+mode)
		t.Run("a Pod that is too large gets 413 in "+mode+" mode", func(t *testing.T) { c.checkTooLarge(t, mode) })
	}
}

func (c cluster) checkTooLarge(t *testing.T, namespace string) {
	const tolerate = `[{"op":"add","path":"/spec/tolerations/-","value":{"key":"gpu","operator":"Exists"}}]`
	enlarge := func(p *corev1.Pod) *corev1.Pod {
		for i := range 17_000 {
			metav1.SetMetaDataLabel(&p.ObjectMeta, fmt.Sprint("l", i), "")
		}
		return p
	}
	expect413 := func(what string, err error) {
		t.Helper()
		if status, ok := errors.AsType[*apierrors.StatusError](err); !ok || status.Status().Code != http.StatusRequestEntityTooLarge {
			t.Errorf("%s: got %v, want status 413", what, err)
		}
	}

	for _, spec := range []string{"", selectsGPU, "nodeName: gpu"} {
		expect413("a new Pod with {"+spec+"}", c.Client.Create(t.Context(), enlarge(decode[corev1.Pod](t, pod(namespace, "p", spec)))))
	}

	// An update of the labels alone is not reviewed. The update of an injected Pod also goes to the mutating webhook.
	for _, manifest := range []string{pod(namespace, "plain", "nodeSelector: {pool: gpu}"), namingClass("spare", pod(namespace, "injected", ""))} {
		stored := decode[corev1.Pod](t, manifest)
		objects.Must(t, c.Client.Create(t.Context(), stored))
		objects.Must(t, c.Client.Patch(t.Context(), enlarge(stored.DeepCopy()), client.MergeFrom(stored)))
		expect413("a new toleration of Pod "+stored.Name, c.Client.Patch(t.Context(), stored, client.RawPatch(types.JSONPatchType, []byte(tolerate))))
		objects.Must(t, c.Client.Delete(t.Context(), stored, client.GracePeriodSeconds(0)))
	}
}
