package install

import (
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// parameter is the object without which the policy of waitForServer rejects no Pod. The leader writes it.
const parameter = "validatingadmissionpolicy/" + platform.Server + "-outage"

// Each of these changes leaves the Pods of a namespace unmarked while the API server still has the old policy.
func TestWait_RejectsNoPodWhenANamespaceLeaves(t *testing.T) {
	u := newInstaller(t)
	u.install(currentChart, helmProvider)
	finishRollout(t)
	startServer(t)
	u.createEventually(podstream.Manifests + "---" + unlabelledNamespace)
	probes := []podstream.Probe{podstream.Selecting("unlabelled")}

	for _, values := range []string{"excludedNamespaces={unlabelled}", "platformNamespaces.all=false,platformNamespaces.inject=false"} {
		podstream.WaitUntilPodsWouldWait(t, cluster.Client, "unlabelled")
		checkUnderLoad(t, values, probes, upgradeWith("--set="+values))
		checkUnderLoad(t, "rollback", probes, rollBack)
		finishRollout(t)
	}

	// The new replica does not mark Pods, and still runs when the value is back.
	checkUnderLoad(t, "off", probes, upgradeWith("--set=waitForServer=false"))
	finishRollout(t)
	objects.Must(t, cp.Terminate(platform.Server))
	startServer(t)
	u.kubectl("wait", "--for=delete", parameter, "--timeout=2m")
	checkUnderLoad(t, "on", probes, upgradeWith("--set=waitForServer=true"))

	objects.Must(t, cp.Terminate(platform.Server))
	startServer(t)
	finishRollout(t)
	podstream.WaitUntilPodsWouldWait(t, cluster.Client, "unlabelled")

	// Helm deletes the webhooks before anything that the policy can read, so the manual turns the value off first.
	// Without that step, Pods may be rejected while Helm runs, but not afterwards.
	var uninstalled time.Time
	results := podstream.During(cluster.Client, probes, 100*time.Millisecond, func() {
		u.shell("helm uninstall " + platform.Server)
		uninstalled = time.Now()
	})
	podstream.Check(t, results, func(r podstream.Result) bool { return r.Sent.Before(uninstalled) })
}

// The chart renders the same policy with these values, so the server must still mark every Pod.
func TestWait_ServerMarksPodsWithoutLabelsOrInjection(t *testing.T) {
	u := newInstaller(t)
	u.install(currentChart, helmProvider, "--set=server.podLabels=false,gkeAutopilot=true,platformNamespaces.inject=false")
	finishRollout(t)
	startServer(t)
	u.createEventually(podstream.Manifests + "---" + unlabelledNamespace)
	podstream.WaitUntilPodsWouldWait(t, cluster.Client, "unlabelled")

	probes := []podstream.Probe{podstream.Selecting("unlabelled"), podstream.Selecting(corev1.NamespaceDefault)}
	checkUnderLoad(t, "with the server", probes, func(*installer) {})
	stopServer(u)
	u.expectPod(corev1.NamespaceDefault, "pods-wait-for-server")
}

// expectPod waits until the response to a new Pod contains the text.
func (u *installer) expectPod(namespace, want string) {
	u.t.Helper()
	harness.Eventually(u.t, func() error {
		if out, _ := u.try("", "kubectl", "run", "probe", "-n", namespace, "--image=app", "--dry-run=server"); !strings.Contains(out, want) {
			return fmt.Errorf("want %q, got: %s", want, out)
		}
		return nil
	})
}

// classlessObjects name no class. Each is of a kind, or has a field, for which some webhook entry fails closed.
const classlessObjects = `
apiVersion: v1
kind: Namespace
metadata: {name: classless}
---
{apiVersion: v1, kind: Pod, metadata: {name: pinned}, spec: {nodeName: node, containers: [{name: app, image: app}]}}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: agent}
spec:
  selector: {matchLabels: {app: agent}}
  template:
    metadata: {labels: {app: agent}}
    spec: {tolerations: [{operator: Exists}], containers: [{name: app, image: app}]}
---
apiVersion: batch/v1
kind: Job
metadata: {name: queued, labels: {kueue.x-k8s.io/queue-name: main}}
spec:
  suspend: true
  template:
    spec: {restartPolicy: Never, containers: [{name: app, image: app}]}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: classless}
spec:
  interval: 5m
  chartRef: {kind: HelmChart, name: web}
`

// gatedPod stands for a Pod that Kueue has not admitted yet.
const gatedPod = `
apiVersion: v1
kind: Pod
metadata: {name: gated}
spec:
  schedulingGates: [{name: example.org/gate}]
  containers: [{name: app, image: app}]
`

// checkBlocksNothing checks that no Pod without a class is rejected while change runs, and no other such object afterwards.
func checkBlocksNothing(t *testing.T, name string, change func(*installer)) {
	t.Helper()
	const in = "--namespace=" + corev1.NamespaceDefault
	probes := []podstream.Probe{podstream.Selecting(corev1.NamespaceDefault), podstream.Tolerating(corev1.NamespaceDefault, "linux")}
	checkUnderLoad(t, name, probes, change)

	u := newInstaller(t)
	_, err := u.try(classlessObjects, "kubectl", "create", "--filename=-", "--dry-run=server", in)
	objects.Must(t, err)

	u.createEventually(gatedPod, in)
	defer u.kubectl("delete", "pod/gated", in)
	u.kubectl("patch", "pod/gated", in, "--type=merge", `--patch={"spec":{"schedulingGates":null}}`)
}

// An image that cannot be pulled means that no server runs.
func TestWait_NewInstallationBlocksNothingBeforeItHasRun(t *testing.T) {
	u := newInstaller(t)
	install := func(*installer) { u.install(currentChart, helmProvider) }
	checkBlocksNothing(t, "first installation", install)

	finishRollout(t)
	startServer(t)
	podstream.WaitUntilPodsWouldWait(t, cluster.Client, corev1.NamespaceDefault)
	backup := u.shell("kubectl patch " + parameter + ` --dry-run=client --output=json --type=merge ` +
		`--patch='{"metadata":{"ownerReferences":null,"resourceVersion":null,"uid":null}}'`)
	stopServer(u)
	u.expectPod(corev1.NamespaceDefault, "pods-wait-for-server")

	u.shell("helm uninstall " + platform.Server)
	checkBlocksNothing(t, "after a plain uninstall", install)

	// Velero restores the parameter without its owner.
	u.kubectl("wait", "--for=delete", parameter, "--timeout=2m")
	checkBlocksNothing(t, "with a restored parameter", func(u *installer) { u.createEventually(backup) })

	startServer(t)
	podstream.WaitUntilPodsWouldWait(t, cluster.Client, corev1.NamespaceDefault)
	stopServer(u)
	u.expectPod(corev1.NamespaceDefault, "pods-wait-for-server")
}

func TestWait_DocumentedUninstallBlocksNothing(t *testing.T) {
	u := newInstaller(t)
	u.install(currentChart, helmProvider)
	finishRollout(t)
	startServer(t)
	podstream.WaitUntilPodsWouldWait(t, cluster.Client, corev1.NamespaceDefault)

	// The second command deletes the server's namespace, which the other tests share.
	uninstall := harness.DocumentedCommands(t, "docs/install/server.md", "### 2. Remove the server")[0]
	checkBlocksNothing(t, "waitForServer off", upgradeWith("--set=waitForServer=false"))
	stopServer(u)
	checkBlocksNothing(t, "uninstall", func(u *installer) { u.shell(uninstall) })
	u.kubectl("wait", "--for=delete", parameter, "--timeout=2m")
}
