package clusterwide_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

const (
	waits      = `did not answer.* kubectl label namespace \S+ affinity.cozystack.io/enforce=warn .*is forbidden: exceeded quota:`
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
	c.await(t, 0, "would be rejected until the server is back in orders, shop(,| and) storage", "", "affinityctl status -o json")
	c.expect(t, 0, "most Pods wait in [0-9]+ namespaces", "", "affinityctl status")
	return c
}

func outageOf(namespace string) string {
	return "kubectl get namespaceaffinity namespace -o jsonpath={.status.outage} -n " + namespace
}

// pointWebhooks makes the API server call url for the entries of one template.
func (c cluster) pointWebhooks(t *testing.T, template, url string) {
	t.Helper()
	configurations, err := platform.Recommended().Render(t.Context(), template)
	objects.Must(t, err)
	objects.Must(t, c.Point(t.Context(), url, configurations...))
}

func TestWait_OutageMisplacesNoPod(t *testing.T) {
	c := startWaiting(t)
	c.await(t, 0, "^{}$", "", "kubectl get validatingadmissionpolicy affinity-webhook-wait-for-server -o jsonpath={.status.typeChecking}")
	c.expect(t, 0, `{"apps.cozystack.io/affinity-class":"general"}$`, pod("guest", "p", ""), dryRun+" -o jsonpath={.metadata.labels}")

	objects.Must(t, c.ControlPlane.Kill(platform.Server))
	// Release 0.15.0 admitted every Pod after this time.
	for _, namespace := range []string{"shop", "orders", "guest", "storage"} {
		c.expect(t, 0, "patched", "", `kubectl patch namespaceaffinity namespace --type=merge -p {"status":{"outage":{"waitUntil":"2020-01-01T00:00:00Z"}}} -n `+namespace)
	}
	for _, waiting := range []string{
		pod("shop", "p", ""), pod("orders", "p", ""), pod("storage", "p", ""),
		pod("guest", "p", selectsGPU), pod("guest", "p", toleratesAll),
		withMetadata(pod("guest", "p", ""), "annotations: {affinity.cozystack.io/class: spare}"),
		pod("shop", "p", hostPath), pod("guest", "p", hostPath+selectsGPU), pod("guest", "p", "nodeName: spare"),
		pod("guest", "p", oneOff+selectsGPU), pod("guest", "p", oneOff+"nodeName: gpu"), ownedBy("batch/v1", "Job", pod("shop", "p", oneOff)),
		pod("shop", "p", oneOff), pod("shop", "p", "restartPolicy: OnFailure"), pod("orders", "p", oneOff+"nodeName: gpu"),
	} {
		c.expect(t, 1, waits, waiting, dryRun)
	}
	for _, admitted := range []string{
		pod("guest", "p", ""), pod("guest", "p", "tolerations: [{key: gpu, operator: Exists, effect: NoExecute}]"),
		pod("guest", "p", oneOff), ownedBy("apps/v1", "DaemonSet", pod("shop", "p", hostPath+toleratesAll)),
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
	t.Run("the printed command frees only its namespace", func(t *testing.T) {
		objects.Must(t, c.ControlPlane.Kill(platform.Server))
		_, rejection := c.run(t, pod("shop", "p", ""), dryRun)
		command := regexp.MustCompile(`kubectl label \S+ \S+ \S+`).FindString(rejection)
		if command == "" {
			t.Fatalf("the rejection has no command: %s", rejection)
		}

		c.expect(t, 0, "created", "", "kubectl create role owner -n shop --verb=get,patch --resource=namespaces")
		c.expect(t, 0, "created", "", "kubectl create rolebinding owner -n shop --role=owner --user=tenant")
		c.await(t, 1, "requires permission to create AffinityClasses", "", command+" --as=tenant")

		c.expect(t, 0, "shop labeled", "", command)
		c.await(t, 0, "created", pod("shop", "p", ""), dryRun)
		c.expect(t, 1, waits, pod("orders", "p", ""), dryRun)
		c.expect(t, 0, "not labeled", "", command)

		// The command of an old Event must not take a namespace out of deny mode.
		c.expect(t, 0, "labeled", "", "kubectl label --overwrite namespace shop affinity.cozystack.io/enforce=deny")
		c.expect(t, 1, `already has a value \(deny\)`, "", command)
		c.expect(t, 0, "unlabeled", "", "kubectl label namespace shop affinity.cozystack.io/enforce-")
		c.await(t, 1, waits, pod("shop", "p", ""), dryRun)
	})
	t.Run("the runbook ends the wait", func(t *testing.T) {
		c.expect(t, 1, waits, pod("storage", "p", ""), dryRun)
		c.expect(t, 0, "deleted", "", harness.OutageCommands(t, "## Disable enforcement")[1])
		c.await(t, 0, "created", pod("storage", "p", ""), dryRun)
		c.expect(t, 1, "wait-for-server is missing.*once the server is ready", "", "affinityctl status -n storage")
	})
}

// The leader keeps running and writing during these faults.
func TestWait_LastsWhileTheServerIsUnreachable(t *testing.T) {
	c := startWaiting(t)
	serveUntil := func(end time.Time) {
		objects.Must(t, c.Issue(end))
		objects.Must(t, c.ControlPlane.Restart(t.Context(), platform.Server)) // an open connection outlives its certificate
	}

	for name, fault := range map[string]struct{ begin, end func() }{
		"blocked-port":        {func() { c.pointWebhooks(t, "webhook/*", blockedPort) }, func() { c.pointWebhooks(t, "webhook/*", c.URL) }},
		"expired-certificate": {func() { serveUntil(time.Now().Add(-time.Minute)) }, func() { serveUntil(time.Time{}) }},
	} {
		fault.begin()
		c.await(t, 1, waits, pod("shop", "p", ""), dryRun)

		c.createNamespace(t, name, "annotations: {affinity.cozystack.io/default-class: spare}")
		c.await(t, 1, waits, pod(name, "p", ""), dryRun)

		fault.end()
		c.await(t, 0, "pool=<spare>", pod(name, "p", ""), selector)
	}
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
