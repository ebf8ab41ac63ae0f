package install

import (
	"fmt"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// These tests cover the handover from release 0.16.0, and the rollback to it. That release has other names for its
// webhook configurations, and another admission policy and parameter for an outage.

// handoverCheckoutEnv names a checkout of release 0.16.0, with its server in bin/. make test-upgrade sets it.
const handoverCheckoutEnv = "AFFINITYCLASS_HANDOVER_CHECKOUT"

// handoverParameter is what the leader of 0.16.0 writes for the namespace unlabelled. It takes the name and the UID of
// the server's ClusterRole.
const handoverParameter = `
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

// The server is the current program throughout.
func TestHandover_PodsAreReviewedThroughout(t *testing.T) {
	u := startDefaultInstallation(t, handoverChart)
	checkRollout(t, "upgrade", "standard", func(u *installer) { u.upgrade(helmProvider) })
	podstream.WaitUntilPodsWouldWait(t, cluster.Client, "unlabelled")
	checkRollout(t, "rollback", "standard", rollBack)

	// The reserved class is deleted after the server has stopped, so no webhook may be left then.
	u.shell("helm uninstall " + platform.Server)
}

// No replica runs during these changes, so only the parameter that the old leader has left can make a Pod wait.
func TestHandover_PodsWaitUntilTheNewLeaderTakesOver(t *testing.T) {
	u := newInstaller(t)
	u.install(handoverChart, helmProvider)
	u.createEventually(podstream.Manifests + "---" + unlabelledNamespace)
	u.kubectl("delete", "namespaceaffinity/namespace", "--namespace=unlabelled", "--ignore-not-found")
	role := u.shell("kubectl get clusterrole -o 'jsonpath={.metadata.uid}' " + platform.Server)
	u.createEventually(fmt.Sprintf(handoverParameter, platform.Server, role))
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

func TestHandover_FromReleasedServer(t *testing.T) {
	old := releaseIn(t, handoverCheckoutEnv)
	u := old.start(t)
	u.kubectl("wait", "--for=jsonpath={.status.outage.reservedTaints[0].key}="+podstream.ReservedTaint, "namespaceaffinity/namespace", "--namespace=unlabelled", "--timeout=2m")
	podstream.WaitUntilPodsWouldWait(t, cluster.Client, "unlabelled")

	upgradeThroughOutage(t)
	u.kubectl("wait", "--for=jsonpath={.status.outage.waitUntil}", "namespaceaffinity/namespace", "--namespace=unlabelled", "--timeout=2m")

	old.restore(u)
	harness.Holds(t, "the old leader has removed waitUntil, which would turn its policy off in the next upgrade", func() bool {
		return u.shell("kubectl get namespaceaffinities --all-namespaces --output=jsonpath={..waitUntil}") == ""
	})

	// The reserved class is deleted after the server has stopped, so no webhook may be left then.
	u.shell("helm uninstall " + platform.Server)
}

func TestHandover_EntriesBesideTheInjector(t *testing.T) {
	checkEntriesAfterUpgradeAndRollback(t, handoverChart)
}

func TestHandover_RenderNeverDiffersFromInjectedBundle(t *testing.T) {
	checkHelmKeepsInjectedBundle(t, handoverChart, func(entry string) bool { return entry == "release-touch.affinity.cozystack.io" })
}
