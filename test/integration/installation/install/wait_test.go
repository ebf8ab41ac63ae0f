package install

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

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
	harness.Holds(t, "the leader has withdrawn status.outage", func() bool {
		return u.shell("kubectl get namespaceaffinities -A -o jsonpath={..status.outage}") == ""
	})
	objects.Must(t, cp.Terminate(platform.Server))
	startServer(t)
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

func TestWait_NewInstallationRejectsNoPodBeforeItHasRun(t *testing.T) {
	u := newInstaller(t)
	expectPod := func(want string) {
		t.Helper()
		harness.Eventually(t, func() error {
			if out, _ := u.try("", "kubectl", "run", "probe", "-n", "unlabelled", "--image=app", "--dry-run=server"); !strings.Contains(out, want) {
				return fmt.Errorf("want %q, got: %s", want, out)
			}
			return nil
		})
	}

	u.install(currentChart, helmProvider)
	finishRollout(t)
	startServer(t)
	u.createEventually(podstream.Manifests + "---" + unlabelledNamespace)
	podstream.WaitUntilPodsWouldWait(t, cluster.Client, "unlabelled")
	objects.Must(t, cp.Terminate(platform.Server))
	expectPod("wait-for-server")

	u.shell("helm uninstall " + platform.Server)
	u.install(currentChart, helmProvider)
	u.kubectl("wait", "--for=delete", "namespaceaffinity/namespace", "-n", "unlabelled", "--timeout=2m")
	expectPod("created")

	// Release 0.15.0 and a restore leave an object without an owner. With an owner, it shows that the policy is loaded.
	role := u.shell("kubectl get clusterrole -o 'jsonpath={.metadata.uid}' " + platform.Server)
	u.createEventually(fmt.Sprintf(`---
{apiVersion: cozystack.io/v1alpha1, kind: NamespaceAffinity, status: {outage: {usesClasses: true, waitUntil: %q}},
metadata: {name: namespace, namespace: unlabelled, ownerReferences: [{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, name: %s, uid: %q}]}}`,
		time.Now().Add(10*time.Minute).Format(time.RFC3339), platform.Server, role))
	expectPod("wait-for-server")
	u.kubectl("patch", "namespaceaffinity/namespace", "-n", "unlabelled", "--type=merge", `--patch={"metadata":{"ownerReferences":null}}`)
	expectPod("created")

	startServer(t)
	u.kubectl("wait", "--for=jsonpath={.metadata.ownerReferences[0].uid}="+role, "namespaceaffinity/namespace", "-n", "unlabelled", "--timeout=2m")
	objects.Must(t, cp.Terminate(platform.Server))
	expectPod("wait-for-server")
}
