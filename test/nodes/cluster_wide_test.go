package nodes

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
)

// These steps use reservedNodes and platformNamespaces.all. Their streams also have Pods in an unlabelled
// namespace, which the webhook entries of those values receive.

const unlabelled = corev1.NamespaceDefault

// clusterWideProbes returns the probes whose results are the same with any values, with reservedNodes, and
// with all the defaults.
func clusterWideProbes() (always, whileReserved, withDefaults []podstream.Probe) {
	always = append(podstream.All(), podstream.Selecting(unlabelled), podstream.Tolerating(unlabelled, "linux"))
	whileReserved = append(slices.Clone(always), podstream.Intruding(unlabelled), podstream.Tolerating(unlabelled, "windows"))
	withDefaults = append(slices.Clone(whileReserved), podstream.Injected(unlabelled), podstream.Naming(unlabelled))
	return always, whileReserved, withDefaults
}

func (c *cluster) chart() string { return filepath.Join(c.root, "charts", release) }

func skipClusterWideWithoutOwnCluster(t *testing.T) {
	if *clusterDir == "" {
		t.Skip("NOT RUN: these steps can block or delete the Pods of every namespace of your cluster")
	}
}

// withClusterWideClasses runs the steps while the cluster has an exclusive class and a default class.
func (c *cluster) withClusterWideClasses(t *testing.T, steps func()) {
	c.apply(t, podstream.ReservedClass)
	c.kubectl(t, "annotate", "affinityclass", "stream", "affinity.cozystack.io/is-default-class=true")
	steps()
	c.kubectl(t, "annotate", "affinityclass", "stream", "affinity.cozystack.io/is-default-class-")
	c.kubectl(t, "delete", "affinityclass", "stream-reserved")
}

// helmStep runs a Helm command, during which every probe must get the right result.
func (c *cluster) helmStep(t *testing.T, name string, probes []podstream.Probe, verb string, args ...string) {
	t.Helper()
	step(t, name, func(t *testing.T) {
		podstream.WaitUntilEnforced(t, c, probes)
		podstream.Check(t, podstream.During(c, probes, streamInterval, func() { c.helm(t, verb, args...) }), nil)
	})
}

// changeClusterWideSettings takes all namespaces into deny mode and out of it in both ways, and turns the defaults off.
func (c *cluster) changeClusterWideSettings(t *testing.T) {
	skipClusterWideWithoutOwnCluster(t)
	always, whileReserved, withDefaults := clusterWideProbes()
	change := func(name string, probes []podstream.Probe, values string) {
		c.helmStep(t, name, probes, "upgrade", c.chart(), resetThenReuse, "--set="+values)
	}

	c.withClusterWideClasses(t, func() {
		podstream.WaitUntilPodsWouldWait(t, c, unlabelled)
		change("deny", withDefaults, "platformNamespaces.mode=deny")
		change("from deny to warn", withDefaults, "platformNamespaces.mode=warn")
		c.helmStep(t, "rollback to deny", withDefaults, "rollback")
		change("from deny to off", whileReserved, "platformNamespaces.all=false,platformNamespaces.inject=false")
		change("reservedNodes off", always, "reservedNodes.mode=off,waitForServer=false")
		c.checkRefused(t, "first upgrade with platformNamespaces.mode=warn", "--set=platformNamespaces.all=true,platformNamespaces.mode=deny")
	})
}

// checkRefused checks that the chart refuses an upgrade with an error that contains the text.
func (c *cluster) checkRefused(t *testing.T, text string, flags ...string) {
	t.Helper()
	_, err := output(c.command("bin/helm", append([]string{"upgrade", release, c.chart(), resetThenReuse}, flags...)...))
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("upgrade with %v: got %v, want a refusal with %q", flags, err, text)
	}
}

// installAgain installs the defaults in a cluster that has classes already.
func (c *cluster) installAgain(t *testing.T, image string) {
	skipClusterWideWithoutOwnCluster(t)
	_, _, withDefaults := clusterWideProbes()
	validWithoutServer := []podstream.Probe{podstream.Tolerating(unlabelled, "linux")}

	c.withClusterWideClasses(t, func() {
		c.helmStep(t, "install", validWithoutServer, "install", c.chart(), helmProvider, image)
		podstream.WaitUntilEnforced(t, c, withDefaults)

		c.helmStep(t, "waitForServer off", validWithoutServer, "upgrade", c.chart(), "--reuse-values", "--set=waitForServer=false")
		c.helmStep(t, "waitForServer on", validWithoutServer, "rollback")
		podstream.WaitUntilPodsWouldWait(t, c, unlabelled)
		step(t, "documented uninstall", c.uninstall)
	})
}
