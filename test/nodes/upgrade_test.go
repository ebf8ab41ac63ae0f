package nodes

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
)

// These steps upgrade release 0.15.0, whose defaults were different, and roll it back.

const (
	warnMode     = "--set=platformNamespaces.mode=warn"
	standardMode = "--set=platformNamespaces.mode=standard"
)

func previousChart() string { return filepath.Join(*previous, "charts", release) }

// upgradeWithoutValues goes through warn mode in both directions.
func (c *cluster) upgradeWithoutValues(t *testing.T, previousImage, image string) {
	always, _, withDefaults := clusterWideProbes()
	// Without values, 0.15.0 gives these Pods no class.
	always = append(always, podstream.Injected(unlabelled).MayMissClass(), podstream.Naming(unlabelled).MayMissClass())

	c.helm(t, "install", previousChart(), helmProvider, previousImage)
	c.withClusterWideClasses(t, func() {
		c.checkRefused(t, "upgrade in two steps", image)
		c.checkRefused(t, "cannot be in standard mode", image, standardMode)

		c.withSlowRollouts(t, func() {
			c.helmStep(t, "slow upgrade to warn", always, "upgrade", c.chart(), resetThenReuse, image, warnMode)
			podstream.WaitUntilPodsWouldWait(t, c, unlabelled)
			c.helmStep(t, "slow upgrade to standard", withDefaults, "upgrade", c.chart(), resetThenReuse, standardMode)
			c.helmStep(t, "slow rollback to warn", withDefaults, "rollback")
			c.helmStep(t, "slow rollback", always, "rollback", "1")
		})
		c.removeRelease(t, previousChart())
	})
}

// upgradeWithClusterValues upgrades the recommended installation twice. The second upgrade meets whatever the first one
// has published. The probes that tolerate every taint would wait if an old replica left them unmarked.
func (c *cluster) upgradeWithClusterValues(t *testing.T, previousImage, image string) {
	_, _, probes := clusterWideProbes()

	c.helm(t, "install", previousChart(), helmProvider, previousImage, "--values="+filepath.Join(previousChart(), "values-cluster.yaml"))
	c.withClusterWideClasses(t, func() {
		step(t, "make install", func(t *testing.T) {
			podstream.WaitUntilEnforced(t, c, probes)
			podstream.Check(t, podstream.During(c, probes, streamInterval, func() { c.followAdviceOfStop(t) }), nil)
		})
		podstream.WaitUntilPodsWouldWait(t, c, unlabelled)
		c.helmStep(t, "rollback", probes, "rollback")

		c.withSlowRollouts(t, func() {
			c.helmStep(t, "slow upgrade", probes, "upgrade", c.chart(), resetThenReuse, image, standardMode)
			c.helmStep(t, "slow rollback", probes, "rollback")
		})
		c.removeRelease(t, previousChart())
	})
}

// followAdviceOfStop runs make install, which the chart must stop, and then the first command that it prints.
func (c *cluster) followAdviceOfStop(t *testing.T) {
	runMake := func(line string) error {
		command := exec.CommandContext(t.Context(), "bash", "-c", line+" REPOSITORY="+*repository)
		command.Dir, command.Env = c.root, c.env
		_, err := output(command)
		return err
	}

	stop := runMake("make install")
	if stop == nil {
		t.Fatal("the chart has not stopped make install")
	}
	advice := regexp.MustCompile(`make install HELM_FLAGS=.*`).FindString(stop.Error())
	if advice == "" {
		t.Fatalf("the error names no command: %v", stop)
	}

	objects.Must(t, runMake(advice))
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
