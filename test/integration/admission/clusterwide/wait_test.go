package clusterwide_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

const (
	waits      = `did not answer.* docs/operations/outages.md.*is forbidden: exceeded quota:`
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

// startWaiting starts the default installation with namespaces that use classes in each way, and guest, which
// has only the cluster's default.
func startWaiting(t *testing.T) cluster {
	t.Helper()
	c := start(t)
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
	c.await(t, 0, "most Pods wait in [0-9]+ namespaces", "", "affinityctl status")
	return c
}

// pointWebhooks makes the API server call url for the entries of one template. Each edit is applied to every entry.
func (c cluster) pointWebhooks(t *testing.T, template, url string, edits ...func(entry map[string]any)) {
	t.Helper()
	configurations, err := platform.Rendered(t.Context(), nil, template)
	objects.Must(t, err)
	for _, configuration := range configurations {
		for _, entry := range configuration.Object["webhooks"].([]any) {
			for _, edit := range edits {
				edit(entry.(map[string]any))
			}
		}
	}
	objects.Must(t, c.Point(t.Context(), url, configurations...))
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
	starved := platform.Options{}
	starved.Flags = []string{"--kube-api-qps=1", "--kube-api-burst=1", "--review-deadline=1s", "--leader-elect=false"}
	objects.Must(t, c.Upgrade(t.Context(), starved))

	const count = 12
	var deployments []string
	for i := range count {
		deployments = append(deployments, withMetadata(workload("Deployment", "orders", fmt.Sprint("app-", i), ""), "annotations: {affinity.cozystack.io/class: gpu}"))
	}
	c.expect(t, 0, "created", strings.Join(deployments, "\n---\n"), create)
	c.await(t, 0, waits, "", "kubectl get events --field-selector=reason=FailedCreate -n orders")

	objects.Must(t, c.Upgrade(t.Context(), platform.Options{}))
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

	var role rbacv1.ClusterRole
	objects.Must(t, c.Client.Get(t.Context(), client.ObjectKey{Name: platform.Server}, &role))
	complete := role.DeepCopy()

	for _, resource := range []string{"namespaces", "affinityexemptions"} {
		objects.Must(t, c.ControlPlane.Kill(platform.Server))
		role.Rules = slices.DeleteFunc(complete.DeepCopy().Rules, func(rule rbacv1.PolicyRule) bool { return slices.Contains(rule.Resources, resource) })
		objects.Must(t, c.Client.Update(t.Context(), &role))
		c.await(t, 1, "Forbidden", "", "kubectl get "+resource+" --as="+platform.Account)

		starting, err := c.Process(t.Context(), platform.Server, platform.Options{})
		objects.Must(t, err)
		starting.Ready = nil
		objects.Must(t, c.ControlPlane.Run(t.Context(), starting))
		c.pointWebhooks(t, "webhook/*", c.URL)

		c.await(t, 0, "(?i)Warning: .*"+resource, pod("labelled", "p", ""), dryRun)
		c.expect(t, 1, waits, pod("guest", "p", ""), dryRun)
		c.expect(t, 1, waits, pod("storage", "p", ""), dryRun)
		c.expect(t, 1, waits, pod("guest", "p", selectsGPU), dryRun)
		c.expect(t, 0, "patched", "", `kubectl patch pod gated -n labelled --dry-run=server -p {"spec":{"schedulingGates":null}}`)
	}
}
