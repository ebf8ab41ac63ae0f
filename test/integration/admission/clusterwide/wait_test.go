package clusterwide_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

const (
	waits      = `did not answer.* rejected until 20\S+Z, .*kubectl delete validatingadmissionpolicybinding affinity-webhook-wait-for-server`
	selectsGPU = toleratesGPU + "nodeSelector: {pool: gpu}"
	oneOff     = "restartPolicy: Never, "
	// blockedPort is a loopback address on which nothing listens.
	blockedPort = "https://127.0.0.1:1"
)

func withMetadata(manifest, metadata string) string {
	return strings.Replace(manifest, "metadata: {", "metadata: {"+metadata+", ", 1)
}

func ownedBy(apiVersion, kind, manifest string) string {
	return withMetadata(manifest, fmt.Sprintf("ownerReferences: [{apiVersion: %s, kind: %s, name: o, uid: o}]", apiVersion, kind))
}

// startWaiting starts the recommended installation with namespaces that use classes in each way, and guest, which
// has only the cluster's default.
func startWaiting(t *testing.T) cluster {
	t.Helper()
	c := startWith(t, platform.Recommended())
	const ownDefault = "annotations: {affinity.cozystack.io/default-class: spare}"
	for name, metadata := range map[string]string{"shop": "", "orders": "", "guest": "", "storage": ownDefault} {
		c.createNamespace(t, name, metadata)
	}
	c.expect(t, 0, "patched", "", `kubectl patch affinityclass gpu --type=merge -p {"spec":{"exclusive":{"namespaces":["orders"]}}}`)
	c.await(t, 0, "pool=<general>", pod("guest", "p", ""), selector)
	c.expect(t, 0, "created", workload("Deployment", "guest", "plain", ""), create)
	c.awaitNodes(t, "guest", "plain", "general")
	c.expect(t, 0, "created", "", "kubectl apply -f testdata/wait.yaml")
	c.awaitNodes(t, "shop", "web", "spare")

	podstream.WaitUntilPodsWouldWait(t, c.Client, "guest")
	c.await(t, 0, "would be rejected for 9 to 14 minutes in orders, shop(,| and) storage", "", "affinityctl status -o json")
	c.expect(t, 0, "most Pods wait 9 to 14 minutes in [0-9]+ namespaces", "", "affinityctl status")
	return c
}

func outageOf(namespace string) string {
	return "kubectl get namespaceaffinity namespace -o jsonpath={.status.outage} -n " + namespace
}

// endWaitIn stands in for the passing of time.
func (c cluster) endWaitIn(t *testing.T, namespace string, remaining time.Duration) {
	t.Helper()
	patch := fmt.Sprintf(`{"status":{"outage":{"waitUntil":%q}}}`, time.Now().Add(remaining).UTC().Format(time.RFC3339))
	c.expect(t, 0, "patched", "", "kubectl patch namespaceaffinity namespace --type=merge -n "+namespace+" -p "+patch)
}

// pointWebhooks makes the API server call url for the entries of one template.
func (c cluster) pointWebhooks(t *testing.T, template, url string) {
	t.Helper()
	configurations, err := platform.Recommended().Render(t.Context(), template)
	objects.Must(t, err)
	objects.Must(t, c.Point(t.Context(), url, configurations...))
}

func TestWait_ShortOutageMisplacesNoPod(t *testing.T) {
	c := startWaiting(t)
	c.await(t, 0, "^{}$", "", "kubectl get validatingadmissionpolicy affinity-webhook-wait-for-server -o jsonpath={.status.typeChecking}")
	c.expect(t, 0, `{"apps.cozystack.io/affinity-class":"general"}$`, pod("guest", "p", ""), dryRun+" -o jsonpath={.metadata.labels}")

	objects.Must(t, c.ControlPlane.Kill(platform.Server))
	for _, waiting := range []string{
		pod("shop", "p", ""), pod("orders", "p", ""), pod("storage", "p", ""),
		pod("guest", "p", selectsGPU), pod("guest", "p", toleratesAll),
		withMetadata(pod("guest", "p", ""), "annotations: {affinity.cozystack.io/class: spare}"),
		pod("shop", "p", hostPath), pod("guest", "p", hostPath+selectsGPU), pod("guest", "p", "nodeName: spare"),
		pod("guest", "p", oneOff+selectsGPU), pod("guest", "p", oneOff+"nodeName: gpu"), ownedBy("batch/v1", "Job", pod("shop", "p", oneOff)),
		pod("shop", "p", oneOff+"volumes: [{name: v, persistentVolumeClaim: {claimName: v}}]"),
		pod("shop", "p", oneOff+"volumes: [{name: v, ephemeral: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}}]"),
	} {
		c.expect(t, 1, waits, waiting, dryRun)
	}
	for _, admitted := range []string{
		pod("guest", "p", ""), pod("guest", "p", "tolerations: [{key: gpu, operator: Exists, effect: NoExecute}]"),
		pod("shop", "p", oneOff), pod("shop", "p", "restartPolicy: OnFailure"), pod("orders", "p", oneOff+"nodeName: gpu"),
		ownedBy("apps/v1", "DaemonSet", pod("shop", "p", hostPath+toleratesAll)),
		pod("shop", "p", "hostNetwork: true"), pod("shop", "p", "priorityClassName: system-cluster-critical"),
	} {
		c.expect(t, 0, "created", admitted, dryRun)
	}
	c.expect(t, 0, "created", pod("storage", "p", toleratesAll), dryRun+" --as=system:serviceaccount:storage:provisioner")
	c.expect(t, 0, "created", workload("Deployment", "shop", "helper", "nodeSelector: {pool: general}"), create)
	c.awaitNodes(t, "shop", "helper", "general")
	c.expect(t, 1, "the API server cannot call it", "", "affinityctl status -n shop")
	c.expect(t, 0, `apiserver_validating_admission_policy_check_total{enforcement_action="deny",\S*policy="affinity-webhook-wait-for-server"`, "", "kubectl get --raw=/metrics")

	c.expect(t, 0, "scaled", "", "kubectl scale -n shop deployment/web --replicas=3")
	c.expect(t, 0, "scaled", "", "kubectl scale -n orders statefulset/store --replicas=1")
	c.expect(t, 0, "created", workload("Deployment", "guest", "intruder", selectsGPU), create)
	for _, namespace := range []string{"shop", "orders", "guest"} {
		c.await(t, 0, waits, "", "kubectl get events --field-selector=reason=FailedCreate -n "+namespace)
	}

	objects.Must(t, c.ControlPlane.Restart(t.Context(), platform.Server))
	c.awaitNodes(t, "shop", "web", "spare", "spare", "spare")
	c.awaitNodes(t, "orders", "store", "gpu")
	c.awaitNodes(t, "guest", "intruder")
	c.expect(t, 0, "deleted", "", "kubectl delete -n guest deployment/intruder")

	t.Run("only validation fails", func(t *testing.T) {
		c.pointWebhooks(t, "webhook/validating.yaml", blockedPort)
		c.await(t, 1, "failed calling webhook .reserved-nodes-closed", pod("guest", "p", selectsGPU), dryRun)
		c.expect(t, 1, "failed calling webhook .reserved-nodes-closed", pod("guest", "p", hostPath+"nodeName: gpu"), dryRun)
		c.expect(t, 0, "created", pod("orders", "p", selectsGPU), dryRun)
		c.expect(t, 0, "created", pod("guest", "p", toleratesAll), dryRun)
	})
	t.Run("the label and the limit end the wait", func(t *testing.T) {
		objects.Must(t, c.ControlPlane.Kill(platform.Server))
		c.expect(t, 0, "labeled", "", "kubectl label namespace shop affinity.cozystack.io/enforce=warn")
		c.await(t, 0, "created", pod("shop", "p", ""), dryRun)
		c.endWaitIn(t, "guest", time.Second)
		c.await(t, 0, "created", pod("guest", "p", selectsGPU), dryRun)
		c.expect(t, 0, "created", pod("guest", "p", "nodeName: spare"), dryRun)
		c.expect(t, 1, "time limit of waitForServer has passed in guest", "", "affinityctl status -n guest")
		c.endWaitIn(t, "orders", time.Hour)
		c.await(t, 0, "created", pod("orders", "p", ""), dryRun)
	})
	t.Run("the runbook ends the wait", func(t *testing.T) {
		c.expect(t, 1, waits, pod("storage", "p", ""), dryRun)
		c.expect(t, 0, "deleted", "", harness.OutageCommands(t, "## Disable enforcement")[0])
		c.await(t, 0, "created", pod("storage", "p", ""), dryRun)
		c.expect(t, 1, "wait-for-server is missing.*once the server is ready", "", "affinityctl status -n storage")
	})
}

// The leader keeps running and writing during these faults.
func TestWait_IsNotRenewedWhileTheServerIsUnreachable(t *testing.T) {
	c := startWaiting(t)
	serveUntil := func(end time.Time) {
		objects.Must(t, c.Issue(end))
		objects.Must(t, c.ControlPlane.Restart(t.Context(), platform.Server)) // an open connection outlives its certificate
	}

	for name, fault := range map[string]struct{ begin, end func() }{
		"blocked-port":        {func() { c.pointWebhooks(t, "webhook/*", blockedPort) }, func() { c.pointWebhooks(t, "webhook/*", c.URL) }},
		"expired-certificate": {func() { serveUntil(time.Now().Add(-time.Minute)) }, func() { serveUntil(time.Time{}) }},
	} {
		c.endWaitIn(t, "shop", v1alpha1.OutageWait)
		fault.begin()
		c.await(t, 1, waits, pod("shop", "p", ""), dryRun)

		// A new namespace is due for a renewal at once. The second one is written after that renewal was tried.
		for _, namespace := range []string{name, name + "-later"} {
			c.createNamespace(t, namespace, "annotations: {affinity.cozystack.io/default-class: spare}")
			c.await(t, 0, "usesClasses", "", outageOf(namespace))
		}
		c.expect(t, 0, `"usesClasses":true}$`, "", outageOf(name))
		c.await(t, 1, "waitForServer has no effect in "+name, "", "affinityctl status -n "+name)

		c.endWaitIn(t, "shop", time.Second)
		c.await(t, 0, "created", pod("shop", "p", ""), dryRun)

		fault.end()
		c.await(t, 0, "waitUntil", "", outageOf(name))
	}
}

// A webhook configuration without a server stands in for the other webhook. It rejects the Pods of our server, and
// its own Pods wait for our server.
func TestWait_EndsADeadlockWithAnotherWebhook(t *testing.T) {
	c := startWaiting(t)
	objects.Must(t, c.ControlPlane.Kill(platform.Server))
	c.expect(t, 0, "created", `{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: other},
webhooks: [{name: other.example.org, clientConfig: {url: "`+blockedPort+`"}, sideEffects: None, admissionReviewVersions: [v1],
namespaceSelector: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: NotIn, values: [shop]}]},
rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]}]}`, create)
	c.await(t, 1, "other.example.org", pod(platform.Namespace, "p", ""), dryRun)

	c.expect(t, 0, "deleted", "", "kubectl delete pods --all -n shop")
	c.await(t, 0, waits, "", "kubectl get events --field-selector=reason=FailedCreate -n shop")
	c.endWaitIn(t, "shop", time.Second)
	c.await(t, 0, "Running", "", "kubectl get pods -n shop")
}

func TestWait_StarvedReadsMisplaceNoPod(t *testing.T) {
	c := startWaiting(t)
	starved := platform.Recommended()
	starved.Flags = []string{"--kube-api-qps=1", "--kube-api-burst=1", "--review-deadline=1s", "--leader-elect=false"}
	objects.Must(t, c.Upgrade(t.Context(), starved))

	const count = 12
	var deployments []string
	for i := range count {
		deployments = append(deployments, withMetadata(workload("Deployment", "orders", fmt.Sprint("app-", i), ""), "annotations: {affinity.cozystack.io/class: gpu}"))
	}
	c.expect(t, 0, "created", strings.Join(deployments, "\n---\n"), create)
	c.await(t, 0, waits, "", "kubectl get events --field-selector=reason=FailedCreate -n orders")

	objects.Must(t, c.Upgrade(t.Context(), platform.Recommended()))
	for i := range count {
		c.awaitNodes(t, "orders", fmt.Sprint("app-", i), "gpu")
	}
}

// A restarted container gets requests until its Pod has left the Service. Here a missing permission keeps one watch
// of the replica from syncing.
func TestWait_StartingReplicaMisplacesNoPod(t *testing.T) {
	c := startWaiting(t)
	c.createNamespace(t, "labelled", "labels: {affinity.cozystack.io/enforce: warn}")
	c.expect(t, 0, "created", pod("labelled", "gated", "schedulingGates: [{name: queue}], tolerations: [{key: other, operator: Exists}]"), create)
	flags, err := c.ChartFlags(t.Context(), platform.Recommended())
	objects.Must(t, err)

	var role rbacv1.ClusterRole
	objects.Must(t, c.Client.Get(t.Context(), client.ObjectKey{Name: platform.Server}, &role))
	complete := role.DeepCopy()

	for _, resource := range []string{"namespaces", "affinityexemptions"} {
		objects.Must(t, c.ControlPlane.Kill(platform.Server))
		role.Rules = slices.DeleteFunc(complete.DeepCopy().Rules, func(rule rbacv1.PolicyRule) bool { return slices.Contains(rule.Resources, resource) })
		objects.Must(t, c.Client.Update(t.Context(), &role))
		c.await(t, 1, "Forbidden", "", "kubectl get "+resource+" --as="+platform.Account)

		starting, err := c.Process(platform.Server, platform.Options{Flags: flags})
		objects.Must(t, err)
		starting.Ready = nil
		objects.Must(t, c.ControlPlane.Run(t.Context(), starting))
		c.pointWebhooks(t, "webhook/*", c.URL)

		c.await(t, 0, "(?i)Warning: .*"+resource, pod("guest", "p", ""), dryRun)
		c.expect(t, 1, waits, pod("storage", "p", ""), dryRun)
		c.expect(t, 1, waits, pod("guest", "p", selectsGPU), dryRun)
		c.expect(t, 0, "patched", "", `kubectl patch pod gated -n labelled --dry-run=server -p {"spec":{"schedulingGates":null}}`)
	}
}
