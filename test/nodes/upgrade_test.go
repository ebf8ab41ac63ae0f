package nodes

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
)

func previousChart() string { return filepath.Join(*previous, "charts", release) }

// upgradeAndRollBack upgrades the previous release twice. The second upgrade meets whatever the first one has
// published. The probes that tolerate every taint would wait if an old replica left them unmarked.
func (c *cluster) upgradeAndRollBack(t *testing.T, previousImage, image string) {
	_, _, probes := clusterWideProbes()
	probes = append(probes, podstream.Contradicting(unlabelled))

	c.helm(t, "install", previousChart(), helmProvider, previousImage)
	c.withClusterWideClasses(t, func() {
		podstream.WaitUntilPodsWouldWait(t, c, unlabelled)
		step(t, "make install", func(t *testing.T) {
			podstream.WaitUntilEnforced(t, c, probes)
			podstream.Check(t, podstream.During(c, probes, streamInterval, func() { c.makeInstall(t) }), nil)
		})
		podstream.WaitUntilPodsWouldWait(t, c, unlabelled)
		c.helmStep(t, "rollback", probes, "rollback")

		c.withSlowRollouts(t, func() {
			c.helmStep(t, "slow upgrade", probes, "upgrade", c.chart(), resetThenReuse, image)
			c.helmStep(t, "slow rollback", probes, "rollback")
		})
		c.removeRelease(t, previousChart())
	})
}

func (c *cluster) makeInstall(t *testing.T) {
	command := exec.CommandContext(t.Context(), "make", "install", "REPOSITORY="+*repository)
	command.Dir, command.Env = c.root, c.env
	_, err := output(command)
	objects.Must(t, err)
	c.waitForRollout(t)
}

// withSlowRollouts runs the steps while each rollout keeps an old and a new replica side by side for half a minute. A
// rollout of a few seconds can hide that they disagree.
func (c *cluster) withSlowRollouts(t *testing.T, steps func()) {
	const seconds = "15"
	setMinReadySeconds := func(value string) {
		c.kubectl(t, "patch", deployment, "--namespace", namespace, `--patch={"spec":{"minReadySeconds":`+value+`}}`)
	}

	setMinReadySeconds(seconds)
	steps()
	if got := c.kubectl(t, "get", deployment, "--namespace", namespace, "--output=jsonpath={.spec.minReadySeconds}"); got != seconds {
		t.Fatalf("Helm has changed minReadySeconds to %q, so the rollouts were not slow", got)
	}
	setMinReadySeconds("null")
}
