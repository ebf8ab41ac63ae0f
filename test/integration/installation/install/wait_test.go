package install

import (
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
