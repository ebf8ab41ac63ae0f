package install

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// previousCheckoutEnv names a checkout of the previous release, with its server in bin/. make test-upgrade sets it.
const previousCheckoutEnv = "AFFINITYCLASS_PREVIOUS_CHECKOUT"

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

// Only one replica runs at a time, so each change of the server is also an outage. TestRollout_UpgradeAndRollback, in
// availability/fault, runs old and new replicas side by side.
func TestUpgrade_FromReleasedServer(t *testing.T) {
	checkout := os.Getenv(previousCheckoutEnv)
	if checkout == "" {
		t.Skipf("NOT RUN: %s is not set; run make test-upgrade", previousCheckoutEnv)
	}
	runReleasedServer := func() {
		runProgram(t, filepath.Join(checkout, "bin", platform.Server))
		connectService(t)
		finishRollout(t)
	}

	u := newInstaller(t)
	u.install(filepath.Join(checkout, "charts", platform.Server), helmProvider)
	runReleasedServer()
	u.createEventually(podstream.Manifests + "---" + unlabelledNamespace)
	createReservedClass(t, u)
	podstream.WaitUntilPodsWouldWait(t, cluster.Client, "unlabelled")

	checkUnderLoad(t, "the new chart with the old server", defaultProbes(), func(u *installer) { u.upgrade(resetThenReuse) })
	checkOutage(t, "the new chart with no server", stopServer)
	checkOutage(t, "the new server starts", func(*installer) { startServer(t) })
	finishRollout(t)
	podstream.WaitUntilPodsWouldWait(t, cluster.Client, "unlabelled")

	checkUnderLoad(t, "the old chart with the new server", defaultProbes(), rollBack)
	stopServer(u)
	runReleasedServer()
	podstream.WaitUntilPodsWouldWait(t, cluster.Client, "unlabelled")
	podstream.WaitUntilEnforced(t, cluster.Client, defaultProbes())

	// The reserved class is deleted after the server has stopped, so no webhook may be left then.
	u.shell("helm uninstall " + platform.Server)
}

// Flux rolls back by an upgrade to the previous chart, which then checks what the current chart has installed.
func TestUpgrade_PodsWaitThroughoutAnOutage(t *testing.T) {
	u := startDefaultInstallation(t, previousChart)
	podstream.WaitUntilPodsWouldWait(t, cluster.Client, "unlabelled")
	stopServer(u)

	checkOutage(t, "upgrade", func(u *installer) { u.upgrade(resetThenReuse) })
	checkOutage(t, "rollback by an upgrade", func(u *installer) {
		u.shell("helm upgrade " + platform.Server + " " + previousChart + " " + resetThenReuse)
	})

	u.shell("helm uninstall " + platform.Server)
}

func TestUpgrade_RefusesToSkipAMinorVersion(t *testing.T) {
	u, dir := newInstaller(t), t.TempDir()
	u.shell("helm package $CHART --version=0.1.0 --destination=" + dir + " && helm package $CHART --version=0.3.0 --destination=" + dir)
	u.install(filepath.Join(dir, platform.Server+"-0.1.0.tgz"), helmProvider, noCRDs)

	out, err := u.try("", "helm", "upgrade", platform.Server, filepath.Join(dir, platform.Server+"-0.3.0.tgz"), resetThenReuse)
	if err == nil || !strings.Contains(out, "First install version 0.2 ") {
		t.Errorf("got %v, want a refusal that names version 0.2", err)
	}
}

func TestUpgrade_ReuseValuesKeepsTheServer(t *testing.T) {
	u := newInstaller(t)
	installCertManagerCRDs(t, u)
	u.install(previousChart, "--values=testdata/existing-values.yaml", noCRDs)
	before := get(t, platform.Server, &appsv1.Deployment{}).Spec

	u.upgrade(reuse, `--set-json=extraOwnerKinds=[{"group":"example.com","resources":["gadgets"]}]`)
	if diff := cmp.Diff(before, get(t, platform.Server, &appsv1.Deployment{}).Spec); diff != "" {
		t.Errorf("the upgrade changed the Deployment (-before +after):\n%s", diff)
	}
	// The values replace ownerKinds with widgets, which must not remove the built-in kinds.
	checkCanGet(t, "gadgets.example.com", "widgets.example.com", "replicasets.apps", "services")
}
