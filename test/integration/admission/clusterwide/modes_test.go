package clusterwide_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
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
	t.Run("validate-pod alone keeps Pods off reserved nodes", c.checkValidatePodReservesNodes)
	t.Run("the paths of standard mode", c.checkStandardPaths)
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

// turnOffReservedNodes is an edit for pointWebhooks.
func turnOffReservedNodes(entry map[string]any) {
	if strings.HasPrefix(entry["name"].(string), "reserved-nodes") {
		delete(entry, "rules")
	}
}

// The next release drops the entries reserved-nodes for governed namespaces, while replicas of this one still answer.
func (c cluster) checkValidatePodReservesNodes(t *testing.T) {
	const denied = `webhook "validate-pod\S* denied the request.*reserved for other`
	c.pointWebhooks(t, "webhook/validating.yaml", blockedPort)
	c.await(t, 1, validationFails, pod("standard", "p", ""), dryRun)
	c.pointWebhooks(t, "webhook/validating.yaml", c.URL, turnOffReservedNodes)
	c.await(t, 0, "created", pod("standard", "p", ""), dryRun)

	for _, mode := range []string{"standard", "warn", "audit"} {
		c.expect(t, 1, denied, pod(mode, "p", selectsGPU), dryRun)
		c.expect(t, 1, denied, pod(mode, "p", "nodeName: gpu"), dryRun)
		c.expect(t, 0, "created", pod(mode, "p", toleratesGPU+"nodeSelector: {pool: spare}"), dryRun)

		c.expect(t, 0, "created", pod(mode, "pending", "nodeSelector: {pool: gpu}"), create)
		c.expect(t, 1, denied, "", strings.Replace(addToleration, "guest", mode, 1))
	}
}

// checkStandardPaths also sends the namespace in warn mode to these paths, so that the verdict cannot come from the
// server's cache of namespaces.
func (c cluster) checkStandardPaths(t *testing.T) {
	c.pointWebhooks(t, "webhook/*", c.URL, turnOffReservedNodes, func(entry map[string]any) {
		service := entry["clientConfig"].(map[string]any)["service"].(map[string]any)
		if path, isWarn := strings.CutSuffix(service["path"].(string), "/warn"); isWarn {
			service["path"] = path + "/standard"
			entry["failurePolicy"] = "Fail" // otherwise a missing path would admit the request
		}
	})
	c.await(t, 1, "denied the request", namingClass("sprae", pod("warn", "p", "")), dryRun)

	for _, namespace := range []string{"standard", "warn"} {
		c.expect(t, 0, "pool=<general>", pod(namespace, "p", ""), selector)
		c.expect(t, 0, "pool=<spare>", namingClass("spare", pod(namespace, "p", "")), selector)
		c.expect(t, 0, "pool=<spare>", pod(namespace, "p", "nodeSelector: {pool: spare}"), selector) // the cluster's default is not binding
		c.expect(t, 1, `denied the request.*"sprae"`, namingClass("sprae", pod(namespace, "p", "")), dryRun)
		c.expect(t, 1, "denied the request.*conflicts with class", namingClass("spare", pod(namespace, "p", "nodeSelector: {pool: general}")), dryRun)
		c.expect(t, 1, "denied the request.*reserved for other", pod(namespace, "p", selectsGPU), dryRun)
		c.expect(t, 0, "its Pods will be denied", namingClass("sprae", workload("Deployment", namespace, "web", "")), dryRun)

		release := `{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {namespace: ` + namespace + `, name: db},
spec: {interval: 1h, chartRef: {kind: HelmChart, name: db}}}`
		c.expect(t, 0, "created", release, dryRun)
		c.expect(t, 0, `"apps.cozystack.io/affinity-class":"spare"`, namingClass("spare", release), dryRun+" -o jsonpath={.metadata.labels}")
	}
}
