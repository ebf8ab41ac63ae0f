package install

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// previousCheckoutEnv names a checkout of the previous release, with its server in bin/. make test-upgrade sets it.
const previousCheckoutEnv = "AFFINITYCLASS_PREVIOUS_CHECKOUT"

// previousParameter is what the leader of 0.16.0 writes for the namespace unlabelled. It takes the name and the UID of
// the server's ClusterRole.
const previousParameter = `
apiVersion: cozystack.io/v1alpha1
kind: NamespaceAffinity
metadata:
  name: namespace
  namespace: unlabelled
  ownerReferences: [{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, name: %s, uid: %q}]
status:
  mode: standard
  defaultClass: stream
  inject: true
  outage:
    usesClasses: true
    reservedTaints: [{key: reserved, effect: NoSchedule}]
`

// checkOutage checks that no Pod is admitted outside its class, or without it, while change runs and the API server
// loads it. Valid Pods may be rejected.
func checkOutage(t *testing.T, name string, change func(u *installer)) {
	t.Helper()
	probes := append(podstream.All(), podstream.Injected("unlabelled"), podstream.Contradicting("unlabelled"), podstream.Intruding("unlabelled"))
	passed := t.Run(name, func(t *testing.T) {
		u := newInstaller(t)
		results := podstream.During(cluster.Client, probes, 250*time.Millisecond, func() {
			change(u)
			u.waitForPolicyReload()
		})
		podstream.Check(t, results, func(podstream.Result) bool { return true })
	})
	if !passed {
		t.FailNow()
	}
}

func stopServer(u *installer) { objects.Must(u.t, cp.Terminate(platform.Server)) }

// No replica runs during these changes, so only the parameter that the old leader has left can make a Pod wait.
func TestUpgrade_PodsWaitUntilTheNewLeaderTakesOver(t *testing.T) {
	u := newInstaller(t)
	u.install(previousChart, helmProvider)
	u.createEventually(podstream.Manifests + "---" + unlabelledNamespace)
	u.kubectl("delete", "namespaceaffinity/namespace", "--namespace=unlabelled", "--ignore-not-found")
	role := u.shell("kubectl get clusterrole -o 'jsonpath={.metadata.uid}' " + platform.Server)
	u.createEventually(fmt.Sprintf(previousParameter, platform.Server, role))
	podstream.WaitUntilPodsWouldWait(t, cluster.Client, "unlabelled")

	checkOutage(t, "upgrade", func(u *installer) { u.upgrade(resetThenReuse) })
	checkOutage(t, "rollback", rollBack)
	checkOutage(t, "second upgrade", func(u *installer) { u.upgrade(resetThenReuse) })

	// This happens while cert-manager has not injected the CA into the new configurations.
	finishRollout(t)
	checkOutage(t, "the new leader cannot be reached", func(u *installer) {
		u.kubectl("patch", "namespaceaffinity/namespace", "--namespace=unlabelled", "--type=merge", `--patch={"status":{"defaultClass":"outdated"}}`)
		runProgram(t, currentServer(t))
		u.kubectl("wait", "--for=jsonpath={.status.defaultClass}=stream", "namespaceaffinity/namespace", "--namespace=unlabelled", "--timeout=2m")
	})
	checkOutage(t, "the new leader takes over and stops", func(u *installer) {
		connectService(u.t)
		podstream.WaitUntilPodsWouldWait(u.t, cluster.Client, "unlabelled")
		u.kubectl("wait", "--for=jsonpath={.status.outage.waitUntil}", "namespaceaffinity/namespace", "--namespace=unlabelled", "--timeout=2m")
		stopServer(u)
	})
	// The same happens with a running server while cert-manager has not injected the CA into the restored configurations.
	checkOutage(t, "rollback after the new leader has taken over", rollBack)
}

// Only one replica runs at a time, so each handover is also an outage. TestRollout_UpgradeAndRollback, in
// availability/fault, runs old and new replicas side by side.
func TestUpgrade_FromReleasedServer(t *testing.T) {
	checkout := os.Getenv(previousCheckoutEnv)
	if checkout == "" {
		t.Skipf("NOT RUN: %s is not set; run make test-upgrade", previousCheckoutEnv)
	}
	previousServer := filepath.Join(checkout, "bin", platform.Server)

	u := newInstaller(t)
	u.install(filepath.Join(checkout, "charts", platform.Server), helmProvider)
	finishRollout(t)
	runProgram(t, previousServer)
	connectService(t)
	u.createEventually(podstream.Manifests + "---" + unlabelledNamespace)
	createReservedClass(t, u)
	u.kubectl("wait", "--for=create", "namespaceaffinity/namespace", "--namespace=unlabelled", "--timeout=2m")
	u.kubectl("wait", "--for=jsonpath={.status.outage.reservedTaints[0].key}="+podstream.ReservedTaint, "namespaceaffinity/namespace", "--namespace=unlabelled", "--timeout=2m")
	podstream.WaitUntilPodsWouldWait(t, cluster.Client, "unlabelled")

	checkUnderLoad(t, "the new chart with the old server", defaultProbes(), func(u *installer) { u.upgrade(resetThenReuse) })
	checkOutage(t, "the new chart with no server", stopServer)
	checkOutage(t, "the new server starts", func(*installer) { startServer(t) })
	finishRollout(t)
	podstream.WaitUntilPodsWouldWait(t, cluster.Client, "unlabelled")

	u.kubectl("wait", "--for=jsonpath={.status.outage.waitUntil}", "namespaceaffinity/namespace", "--namespace=unlabelled", "--timeout=2m")
	checkUnderLoad(t, "the old chart with the new server", defaultProbes(), rollBack)
	stopServer(u)
	runProgram(t, previousServer)
	connectService(t)
	finishRollout(t)
	podstream.WaitUntilPodsWouldWait(t, cluster.Client, "unlabelled")
	podstream.WaitUntilEnforced(t, cluster.Client, defaultProbes())
	harness.Holds(t, "the old leader has removed waitUntil, which would turn its policy off in the next upgrade", func() bool {
		return u.shell("kubectl get namespaceaffinities --all-namespaces --output=jsonpath={..waitUntil}") == ""
	})

	// The reserved class is deleted after the server has stopped, so no webhook may be left then.
	u.shell("helm uninstall " + platform.Server)
}
