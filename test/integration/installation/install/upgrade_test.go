package install

import (
	"os"
	"path/filepath"
	"testing"
	"time"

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
	old := releaseIn(t, previousCheckoutEnv)
	u := old.start(t)
	upgradeThroughOutage(t)
	old.restore(u)

	// The reserved class is deleted after the server has stopped, so no webhook may be left then.
	u.shell("helm uninstall " + platform.Server)
}

// releasedVersion holds the paths of the chart and the server of a release.
type releasedVersion struct{ chart, server string }

// releaseIn returns the release in the checkout that an environment variable names. It skips the test without one.
func releaseIn(t *testing.T, variable string) releasedVersion {
	t.Helper()
	checkout := os.Getenv(variable)
	if checkout == "" {
		t.Skipf("NOT RUN: %s is not set; run make test-upgrade", variable)
	}
	return releasedVersion{chart: filepath.Join(checkout, "charts", platform.Server), server: filepath.Join(checkout, "bin", platform.Server)}
}

// start installs the release without values, runs its server, and creates the objects that defaultProbes need.
func (r releasedVersion) start(t *testing.T) *installer {
	t.Helper()
	u := newInstaller(t)
	u.install(r.chart, helmProvider)
	finishRollout(t)
	runProgram(t, r.server)
	connectService(t)
	u.createEventually(podstream.Manifests + "---" + unlabelledNamespace)
	createReservedClass(t, u)
	u.kubectl("wait", "--for=create", "namespaceaffinity/namespace", "--namespace=unlabelled", "--timeout=2m")
	podstream.WaitUntilPodsWouldWait(t, cluster.Client, "unlabelled")
	podstream.WaitUntilEnforced(t, cluster.Client, defaultProbes())
	return u
}

// upgradeThroughOutage upgrades the chart, stops the released server, and starts the current one.
func upgradeThroughOutage(t *testing.T) {
	t.Helper()
	checkUnderLoad(t, "the new chart with the old server", defaultProbes(), func(u *installer) { u.upgrade(resetThenReuse) })
	checkOutage(t, "the new chart with no server", stopServer)
	checkOutage(t, "the new server starts", func(*installer) { startServer(t) })
	finishRollout(t)
	podstream.WaitUntilPodsWouldWait(t, cluster.Client, "unlabelled")
}

// restore rolls the chart back, and replaces the current server with the released one.
func (r releasedVersion) restore(u *installer) {
	t := u.t
	t.Helper()
	checkUnderLoad(t, "the old chart with the new server", defaultProbes(), rollBack)
	stopServer(u)
	runProgram(t, r.server)
	connectService(t)
	finishRollout(t)
	podstream.WaitUntilPodsWouldWait(t, cluster.Client, "unlabelled")
	podstream.WaitUntilEnforced(t, cluster.Client, defaultProbes())
}
