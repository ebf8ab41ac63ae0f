package nodes

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
)

// These steps use reservedNodes and platformNamespaces.all. Their streams also have Pods in an unlabelled
// namespace, which the webhook entries of those values receive.

const unlabelled = corev1.NamespaceDefault

// clusterWideProbes returns the probes whose results are the same with any values, with reservedNodes, and
// with the whole profile.
func clusterWideProbes() (always, whileReserved, withProfile []podstream.Probe) {
	always = append(podstream.All(), podstream.Selecting(unlabelled), podstream.Tolerating(unlabelled, "linux"))
	whileReserved = append(slices.Clone(always), podstream.Intruding(unlabelled), podstream.Tolerating(unlabelled, "windows"))
	withProfile = append(slices.Clone(whileReserved), podstream.Injected(unlabelled))
	return always, whileReserved, withProfile
}

func (c *cluster) chart() string { return filepath.Join(c.root, "charts", release) }

func (c *cluster) profileFlag() string {
	return "--values=" + filepath.Join(c.chart(), "values-cluster.yaml")
}

func skipClusterWideWithoutOwnCluster(t *testing.T) {
	if *clusterDir == "" {
		t.Skip("NOT RUN: these settings would affect every namespace of your cluster")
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

// changeClusterWideSettings turns the profile on, takes all namespaces into deny mode and out of it in both
// ways, and turns the profile off.
func (c *cluster) changeClusterWideSettings(t *testing.T) {
	skipClusterWideWithoutOwnCluster(t)
	always, whileReserved, withProfile := clusterWideProbes()
	upgrade := []string{c.chart(), "--reset-then-reuse-values"}
	change := func(name string, probes []podstream.Probe, flags ...string) {
		c.helmStep(t, name, probes, "upgrade", slices.Concat(upgrade, flags)...)
	}

	c.withClusterWideClasses(t, func() {
		_, err := output(c.command("bin/helm", slices.Concat([]string{"upgrade", release, "--set=platformNamespaces.all=true,platformNamespaces.mode=deny"}, upgrade)...))
		if err == nil || !strings.Contains(err.Error(), "Upgrade with platformNamespaces.mode=warn") {
			t.Fatalf("an upgrade straight to deny mode: got %v, want a refusal", err)
		}
		change("profile", always, c.profileFlag())
		podstream.WaitUntilPodsWouldWait(t, c, unlabelled)
		change("deny", withProfile, "--set=platformNamespaces.mode=deny")
		change("from deny to warn", withProfile, "--set=platformNamespaces.mode=warn")
		c.helmStep(t, "rollback to deny", withProfile, "rollback")
		change("from deny to off", whileReserved, "--set=platformNamespaces.all=false,platformNamespaces.inject=false")
		change("reservedNodes off", always, "--set=reservedNodes.mode=off,waitForServer=false")
	})
}

// upgradeWithProfile installs the previous release with the values of the profile, upgrades it and rolls it
// back. It then installs this release with the profile in one command.
func (c *cluster) upgradeWithProfile(t *testing.T, previousImage, image string) {
	skipClusterWideWithoutOwnCluster(t)
	_, _, withProfile := clusterWideProbes()

	previousChart := filepath.Join(*previous, "charts", release)
	c.helm(t, "install", previousChart, helmProvider, previousImage, "--values="+filepath.Join(previousChart, "values-cluster.yaml"))
	c.withClusterWideClasses(t, func() {
		// The probes that tolerate every taint would wait if an old replica left them unmarked. The second upgrade
		// meets whatever the first one has published.
		for range 2 {
			c.helmStep(t, "upgrade", withProfile, "upgrade", c.chart(), "--reset-then-reuse-values", c.profileFlag(), image)
			podstream.WaitUntilPodsWouldWait(t, c, unlabelled)
			c.helmStep(t, "rollback", withProfile, "rollback")
		}

		// Uninstall as the manual says. With a stored time limit, the next installation would start as an outage.
		c.helm(t, "upgrade", previousChart, "--reuse-values", "--set=waitForServer=false")
		harness.Holds(t, "the leader has withdrawn status.outage", func() bool {
			return c.kubectl(t, "get", "namespaceaffinities", "--all-namespaces", "--output=jsonpath={..status.outage}") == ""
		})
		c.run(t, "bin/helm", "uninstall", release)
		c.waitForNoReplica(t)

		validWithoutServer := []podstream.Probe{podstream.Tolerating(unlabelled, "linux")}
		c.helmStep(t, "install", validWithoutServer, "install", c.chart(), helmProvider, image, c.profileFlag())
		podstream.WaitUntilEnforced(t, c, withProfile)
		step(t, "recovery", c.recoverFromOutages)
		c.helmStep(t, "waitForServer off", validWithoutServer, "upgrade", c.chart(), "--reuse-values", "--set=waitForServer=false")
		c.helmStep(t, "waitForServer on", validWithoutServer, "rollback")
		step(t, "documented uninstall", func(t *testing.T) {
			podstream.WaitUntilPodsWouldWait(t, c, unlabelled)
			podstream.Check(t, podstream.During(c, validWithoutServer, streamInterval, func() {
				c.helm(t, "upgrade", c.chart(), "--reuse-values", "--set=waitForServer=false")
				c.run(t, "bin/helm", "uninstall", release)
				c.waitForNoReplica(t)
			}), nil)
		})
	})
}
