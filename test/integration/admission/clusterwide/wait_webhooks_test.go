package clusterwide_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// otherWebhook returns a webhook without a server, which rejects the new Pods of some namespaces. Its Service is in home,
// and selects the Pods of the workload hook. The Service's own label marks the Pods of the workload helper. It
// has no address, so the API server opens no connection.
func otherWebhook(home, rejected string) string {
	return fmt.Sprintf(`{apiVersion: v1, kind: Service, metadata: {namespace: %s, name: hook, labels: {part-of: hook}}, spec: {selector: {app: hook}, clusterIP: None}}
---
{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration, metadata: {name: %[1]s},
webhooks: [{name: %[1]s.example.org, sideEffects: None, admissionReviewVersions: [v1], timeoutSeconds: 1,
clientConfig: {service: {namespace: %[1]s, name: hook}},
namespaceSelector: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: [%s]}]},
rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]}]}`, home, rejected)
}

// certManager stands in for the webhook of cert-manager, which rejects no Pod. Its Service has the labels of that chart.
const certManager = `{apiVersion: v1, kind: Service, metadata: {namespace: certs, name: webhook, labels: {app.kubernetes.io/instance: cert-manager}},
spec: {selector: {app.kubernetes.io/name: webhook, app.kubernetes.io/instance: cert-manager}, clusterIP: None}}
---
{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: cert-manager-webhook},
webhooks: [{name: webhook.cert-manager.io, sideEffects: None, admissionReviewVersions: [v1], clientConfig: {service: {namespace: certs, name: webhook}},
rules: [{apiGroups: [cert-manager.io], apiVersions: [v1], operations: [CREATE, UPDATE], resources: ["*/*"]}]}]}`

func TestWait_EndsADeadlockWithAnotherWebhook(t *testing.T) {
	const (
		ownDefault = "annotations: {affinity.cozystack.io/default-class: spare"
		onGeneral  = "nodeSelector: {pool: general}"
	)
	ofHook := func(kind, namespace, spec string) string {
		return withMetadata(ownedBy("apps/v1", kind, pod(namespace, "p", spec)), "labels: {app: hook}")
	}

	c := startWaiting(t)
	for _, namespace := range []string{"mesh", "behind", "unrelated", "certs"} {
		c.createNamespace(t, namespace, ownDefault+"}")
	}
	c.createNamespace(t, "limited", ownDefault+", affinity.cozystack.io/allowed-classes: spare}")
	c.await(t, 0, "pool=<spare>", pod("limited", "p", ""), selector)
	c.expect(t, 0, "created", workload("Deployment", "limited", "hook", ""), create)
	c.awaitNodes(t, "limited", "hook", "spare")

	for home, rejected := range map[string]string{"mesh": platform.Namespace, "limited": platform.Namespace, "behind": "limited", "unrelated": "guest"} {
		c.expect(t, 0, "created", otherWebhook(home, rejected), create)
	}
	c.expect(t, 0, "created", certManager, create)
	c.await(t, 0, `"neededNamespaces": \[ "behind", "certs", "limited", "mesh" \]`, "", "affinityctl status -o json")
	c.expect(t, 0, "the webhooks that it needs in behind, .* get no class", "", "affinityctl status")

	objects.Must(t, c.ControlPlane.Terminate(platform.Server))
	c.expect(t, 0, "created", workload("Deployment", "mesh", "bystander", ""), create)
	c.expect(t, 1, "example.org", pod(platform.Namespace, "p", ""), dryRun)
	c.expect(t, 0, "created", workload("Deployment", "mesh", "hook", onGeneral), create)
	c.expect(t, 0, "created", workload("StatefulSet", "behind", "hook", onGeneral), create)
	c.expect(t, 0, "created", strings.Replace(workload("DaemonSet", "mesh", "helper", onGeneral), "labels: {", "labels: {part-of: hook, ", 1), create)
	c.awaitNodes(t, "mesh", "hook", "general")
	c.awaitNodes(t, "behind", "hook", "general")
	c.awaitNodes(t, "mesh", "helper", "general")

	// The server may need a new certificate, which takes all parts of cert-manager.
	for _, name := range []string{"webhook", "controller", "cainjector"} {
		labels := "labels: {app.kubernetes.io/instance: cert-manager, app.kubernetes.io/name: " + name + ", "
		c.expect(t, 0, "created", strings.Replace(workload("Deployment", "certs", name, onGeneral), "labels: {", labels, 1), create)
		c.awaitNodes(t, "certs", name, "general")
	}

	// Neither a restriction nor a reservation holds back a Pod that the server needs.
	c.expect(t, 0, "deleted", "", "kubectl delete mutatingwebhookconfiguration behind")
	for _, needed := range []string{ofHook("ReplicaSet", "limited", ""), ofHook("DaemonSet", "mesh", toleratesAll), ofHook("StatefulSet", "mesh", "nodeName: gpu")} {
		c.await(t, 0, "created", needed, dryRun)
	}

	// No other Pod is admitted, not even one whose account may watch webhook configurations.
	c.expect(t, 0, "created", "", "kubectl create clusterrolebinding watcher --clusterrole=cluster-admin --serviceaccount=storage:default")
	for _, waiting := range []string{
		ownedBy("apps/v1", "ReplicaSet", pod("mesh", "p", "")), withMetadata(pod("mesh", "p", ""), "labels: {app: hook}"), ofHook("Job", "mesh", ""),
		ofHook("ReplicaSet", "unrelated", ""), ofHook("ReplicaSet", "storage", ""), ownedBy("apps/v1", "ReplicaSet", pod("certs", "p", "")),
	} {
		c.expect(t, 1, waits, waiting, dryRun)
	}

	c.awaitNodes(t, "mesh", "bystander")
	objects.Must(t, c.ControlPlane.Restart(t.Context(), platform.Server))
	c.awaitNodes(t, "mesh", "bystander", "spare")
}
