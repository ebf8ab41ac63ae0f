package nodes

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
)

const (
	// streamInterval gives five valid Pods a second, from two probes.
	streamInterval = 400 * time.Millisecond
	// apiServerDowntime outlasts three readiness probes, but not the grace period of a node.
	apiServerDowntime = 25 * time.Second

	helmProvider   = "--set=certificates.provider=helm"
	resetThenReuse = "--reset-then-reuse-values"
	deployment     = "deployment/" + release
)

const restrictedNamespace = `
apiVersion: v1
kind: Namespace
metadata:
  name: ` + namespace + `
  labels: {pod-security.kubernetes.io/enforce: restricted}
`

// workload needs injection. Its Pods only have to exist, so its image is never pulled.
const workload = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: ` + podstream.Injecting + `}
spec:
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      terminationGracePeriodSeconds: 0
      containers: [{name: web, image: web, imagePullPolicy: Never}]
`

// step runs a subtest. The later steps depend on it, so the test ends if it fails.
func step(t *testing.T, name string, run func(t *testing.T)) {
	t.Helper()
	if !t.Run(name, run) {
		t.FailNow()
	}
}

// lossless returns a step in which every probe must get the right result while change runs.
func (c *cluster) lossless(change func(t *testing.T)) func(t *testing.T) {
	return func(t *testing.T) {
		podstream.Check(t, podstream.During(c, podstream.All(), streamInterval, func() { change(t) }), nil)
	}
}

func TestInstallation_ChangesUnderLoad(t *testing.T) {
	c := connect(t)
	if found := c.kubectl(t, "get", "--ignore-not-found", "--output=name", "crd/affinityclasses.cozystack.io", "crd/tenants.apps.cozystack.io", "namespace/"+namespace); found != "" {
		t.Fatalf("the test installs and deletes these objects, so it needs a cluster without them:\n%s", found)
	}
	previousImage := c.pushPrevious(t)
	t.Cleanup(func() { c.removeEverything(t) })

	step(t, "install", c.install)
	image := c.installedImage(t)
	step(t, "restart", c.lossless(func(t *testing.T) {
		c.kubectl(t, "rollout", "restart", deployment, "--namespace", namespace)
		c.waitForRollout(t)
	}))
	step(t, "drain", c.lossless(c.drain))
	step(t, "node cut off", c.cutOffNode)
	step(t, "API server restart", c.restartAPIServer)
	step(t, "outage", c.outage)
	step(t, "cluster-wide settings", c.changeClusterWideSettings)
	step(t, "new certificate", c.lossless(func(t *testing.T) {
		c.kubectl(t, "delete", "secret", release+"-helm-tls", "--namespace", namespace)
		c.helm(t, "upgrade", c.chart(), resetThenReuse)
	}))
	step(t, "rollback of the certificate", c.lossless(func(t *testing.T) { c.helm(t, "rollback") }))
	step(t, "uninstall", c.uninstall)

	step(t, "upgrade", func(t *testing.T) { c.upgradeAndRollBack(t, previousImage, image) })
	step(t, "second installation", func(t *testing.T) { c.installAgain(t, image) })
}

// install runs what make install runs. No class exists yet, so the stream has only valid Pods.
func (c *cluster) install(t *testing.T) {
	c.apply(t, restrictedNamespace)
	probes := []podstream.Probe{podstream.Selecting(corev1.NamespaceDefault)}
	podstream.WaitUntilEnforced(t, c, probes)
	podstream.Check(t, podstream.During(c, probes, streamInterval, func() {
		c.run(t, "cmd/release/install.sh", *repository, helmProvider)
		c.waitForRollout(t)
	}), nil)
	c.apply(t, podstream.Manifests)
	podstream.WaitUntilEnforced(t, c, podstream.All())
	c.apply(t, workload)
}

// installedImage returns the Helm flag that selects the server image of the release.
func (c *cluster) installedImage(t *testing.T) string {
	var values struct {
		Image struct{ Repository, Tag, Digest string }
	}
	objects.Must(t, json.Unmarshal([]byte(c.run(t, "bin/helm", "get", "values", release, "--output=json")), &values))
	return imageFlag(values.Image.Repository, values.Image.Tag, values.Image.Digest)
}

// drain drains the server from one node, and leaves the other Pods of a user's cluster alone.
func (c *cluster) drain(t *testing.T) {
	node := c.pods(t, namespace)[0].Spec.NodeName
	defer c.kubectl(t, "uncordon", node)
	c.kubectl(t, "drain", node, "--pod-selector=app.kubernetes.io/name="+release, "--timeout="+waitTimeout.String())
	c.waitForRollout(t)
}

func skipWithoutOwnCluster(t *testing.T) {
	if *clusterDir == "" {
		t.Skip("NOT RUN: the test can cause this fault only in a cluster that it started")
	}
}

// cutOffNode may lose the requests that go to the node's replica, until the replica has been replaced.
func (c *cluster) cutOffNode(t *testing.T) {
	skipWithoutOwnCluster(t)
	node := c.pods(t, namespace)[0].Spec.NodeName
	var replaced time.Time
	results := podstream.During(c, podstream.All(), streamInterval, func() {
		c.fault(t, "cut-off", node)
		waitUntil(t, "the server has left the node", func() error {
			ready := 0
			for _, pod := range c.pods(t, namespace) {
				switch {
				case pod.Spec.NodeName == node && pod.DeletionTimestamp == nil:
					return fmt.Errorf("replica %s is not evicted", pod.Name)
				case pod.Spec.NodeName != node && !readySince(&pod).IsZero():
					ready++
				}
			}
			if ready < replicas {
				return fmt.Errorf("%d replicas are ready", ready)
			}
			return nil
		})
		replaced = time.Now()
		c.fault(t, "reconnect", node)
		c.kubectl(t, "wait", "--for=condition=Ready", "node/"+node, "--timeout="+waitTimeout.String())
		c.waitForRollout(t)
	})
	podstream.Check(t, results, func(r podstream.Result) bool { return r.Sent.Before(replaced) })
}

// restartAPIServer checks that the replicas stay ready. While the API server is down or not ready, it
// rejects requests by itself, so those rejections are not counted.
func (c *cluster) restartAPIServer(t *testing.T) {
	skipWithoutOwnCluster(t)
	readiness := func() map[string]time.Time {
		since := map[string]time.Time{}
		for _, pod := range c.pods(t, namespace) {
			since[pod.Name] = readySince(&pod)
		}
		return since
	}
	before := readiness()
	var stopped, ready time.Time
	results := podstream.During(c, podstream.All(), streamInterval, func() {
		stopped = time.Now()
		c.fault(t, "stop-apiserver")
		time.Sleep(apiServerDowntime)
		c.fault(t, "start-apiserver")
		waitUntil(t, "the API server is ready", func() error {
			_, err := output(c.command("bin/kubectl", "get", "--raw=/readyz"))
			return err
		})
		ready = time.Now()
		waitUntil(t, "a replica leads again", func() error {
			renewed, err := time.Parse(time.RFC3339, c.kubectl(t, "get", "leases", "--namespace", namespace, "--output=jsonpath={.items[0].spec.renewTime}"))
			if err == nil && renewed.Before(ready) {
				return fmt.Errorf("the Lease was renewed at %s", renewed)
			}
			return err
		})
	})
	sent := len(results)
	results = slices.DeleteFunc(results, func(r podstream.Result) bool {
		whileDown := r.Answered.After(stopped) && r.Sent.Before(ready)
		return whileDown && r.Err != nil && !strings.Contains(r.Err.Error(), "affinity.cozystack.io")
	})
	t.Logf("%d requests found no ready API server", sent-len(results))
	podstream.Check(t, results, nil)

	if diff := cmp.Diff(before, readiness()); diff != "" {
		t.Errorf("the replicas did not stay ready (-before +after):\n%s", diff)
	}
	for name := range before {
		for line := range strings.Lines(c.kubectl(t, "logs", name, "--namespace", namespace)) {
			if !json.Valid([]byte(line)) {
				t.Errorf("replica %s logged a line that is not JSON: %s", name, line)
			}
		}
	}
}

// outage stops all replicas. The namespaces in deny mode then admit no violating Pod.
func (c *cluster) outage(t *testing.T) {
	podstream.Check(t, podstream.During(c, podstream.Violating(), streamInterval, func() {
		c.kubectl(t, "scale", deployment, "--namespace", namespace, "--replicas=0")
		c.waitForNoReplica(t)
		c.checkAlertSeries(t)
		c.kubectl(t, "scale", deployment, "--namespace", namespace, fmt.Sprint("--replicas=", replicas))
		c.waitForRollout(t)
	}), nil)
	podstream.WaitUntilEnforced(t, c, podstream.All())
}

// checkAlertSeries checks that the API server counts failed calls in the series that the alert
// AffinityWebhookUnreachable selects.
func (c *cluster) checkAlertSeries(t *testing.T) {
	const series = `apiserver_admission_webhook_rejection_count{error_type="calling_webhook_error",name="mutate-pod.affinity.cozystack.io"`
	waitUntil(t, "the API server counts the failed calls", func() error {
		if !strings.Contains(c.kubectl(t, "get", "--raw=/metrics"), series) {
			return fmt.Errorf("it has no series %s", series)
		}
		return nil
	})
}

func (c *cluster) waitForNoReplica(t *testing.T) {
	t.Helper()
	waitUntil(t, "no replica runs", func() error {
		if pods := c.pods(t, namespace); len(pods) > 0 {
			return fmt.Errorf("replica %s still exists", pods[0].Name)
		}
		return nil
	})
}

// uninstall ends enforcement, so the stream has only Pods that are valid without the server.
func (c *cluster) uninstall(t *testing.T) {
	probes := []podstream.Probe{podstream.Selecting(podstream.Restricted), podstream.Selecting(podstream.Injecting), podstream.Tolerating(unlabelled, "linux")}
	podstream.Check(t, podstream.During(c, probes, streamInterval, func() { c.removeRelease(t, c.chart()) }), nil)
}

// removeRelease uninstalls the chart as the manual says.
func (c *cluster) removeRelease(t *testing.T, chart string) {
	t.Helper()
	c.helm(t, "upgrade", chart, "--reuse-values", "--set=waitForServer=false")
	c.run(t, "bin/helm", "uninstall", release)
	c.waitForNoReplica(t)
}

// removeEverything follows docs/install/server.md#uninstall, so that the test can run again in a user's cluster.
func (c *cluster) removeEverything(t *testing.T) {
	if t.Failed() {
		state, err := output(c.command("bin/kubectl", "get", "pods,events", "--namespace", namespace, "--output=wide"))
		t.Log(state, err)
	}
	c.run(t, "bin/helm", "uninstall", release, "--ignore-not-found")
	c.kubectl(t, "delete", "namespace", namespace, podstream.Restricted, podstream.Injecting, "--ignore-not-found", "--timeout="+waitTimeout.String())
	if c.kubectl(t, "get", "crd/affinityclasses.cozystack.io", "--ignore-not-found") != "" {
		for class := range strings.FieldsSeq(c.kubectl(t, "get", "affinityclasses", "--output=name")) {
			c.kubectl(t, "patch", class, "--type=merge", `--patch={"metadata":{"finalizers":null}}`)
		}
	}
	c.kubectl(t, "delete", "crd", "--ignore-not-found",
		"affinityclasses.cozystack.io", "affinityexemptions.cozystack.io", "namespaceaffinities.cozystack.io", "tenants.apps.cozystack.io")
}
