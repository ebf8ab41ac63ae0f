package install

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// These tests upgrade an installation of 0.16.0 that still has the defaults of 0.15.0, and follow the advice that the
// chart prints.

const (
	// oldDefaultsChart is release 0.15.0.
	oldDefaultsChart = "testdata/affinity-webhook-24ea85f0.tgz"

	reuse          = "--reuse-values"
	resetThenReuse = "--reset-then-reuse-values"
	// noCRDs leaves out the CRDs, which take most of Helm's time.
	noCRDs = "--set=crds.install=false"
)

// defaultRules are the rules of an installation without values.
var defaultRules = []string{"--platform-all=standard", "--platform-inject", "--reserved-nodes=deny", "--wait-for-server"}

var (
	makeInstallCommand = regexp.MustCompile(`make install HELM_FLAGS=.*`)
	statusCommand      = regexp.MustCompile(`affinityctl status --.*`)
)

func TestNewDefaults_WithoutValues(t *testing.T) {
	u := newInstaller(t)
	u.installWithOldDefaults(helmProvider, noCRDs)

	u.checkStopped(helmProvider, noCRDs)
	advice := u.checkStopped(resetThenReuse)
	commands := findCommands(t, advice, 3)
	toWarn, toStandard, keep := commands[0], commands[1], commands[2]

	t.Run("keep the rules", func(t *testing.T) {
		newInstaller(t).followAdvice(keep)
		checkRules(t, nil)
	})
	u.returnToOldDefaults()

	t.Run("go on", func(t *testing.T) {
		u := newInstaller(t)
		u.checkRejected("cannot be in standard mode", "--set=platformNamespaces.all=true,platformNamespaces.mode=standard")
		u.followAdvice(toWarn)
		u.checkRejected("cannot be in standard mode", "--set=platformNamespaces.mode=standard")
		finishRollout(t)
		u.followAdvice(toStandard)
		checkRules(t, defaultRules)
	})
	u.returnToOldDefaults()

	t.Run("the notes after --reuse-values", func(t *testing.T) {
		u := newInstaller(t)
		notes, err := u.try("", "helm", "upgrade", platform.Server, currentChart, reuse)
		objects.Must(t, err)
		checkRules(t, nil)
		if !strings.Contains(notes, "ignores classes") || statusCommand.FindString(notes) != statusCommand.FindString(advice) {
			t.Errorf("the notes lack the warning, or the status command of the stop:\n%s", notes)
		}

		for _, command := range findCommands(t, notes, 2) {
			u.followAdvice(command)
			finishRollout(t)
		}
		checkRules(t, defaultRules)
	})
}

func TestNewDefaults_WithCozystackValues(t *testing.T) {
	u := newInstaller(t)
	u.installWithOldDefaults(helmProvider, noCRDs, u.oldValues("values-cozystack.yaml"))
	oldRules := installedRules(t)

	keep := findCommands(t, u.checkStopped(resetThenReuse), 1)[0]
	u.followAdvice(keep)
	checkRules(t, oldRules)
	u.returnToOldDefaults()

	// --reuse-values only postpones the new defaults.
	u.upgrade(reuse)
	checkRules(t, oldRules)
	u.checkStopped(resetThenReuse)

	u.upgrade(resetThenReuse, "--values="+filepath.Join(currentChart, "values-cozystack.yaml"))
	checkRules(t, oldRules)
}

// installWithOldDefaults installs release 0.15.0, and upgrades it to 0.16.0 with --reuse-values, which keeps its defaults.
func (u *installer) installWithOldDefaults(flags ...string) {
	u.t.Helper()
	u.install(oldDefaultsChart, flags...)
	u.shell("helm upgrade " + platform.Server + " " + handoverChart + " " + reuse)
	finishRollout(u.t)
}

// oldValues returns the Helm flag for a values file of release 0.15.0.
func (u *installer) oldValues(name string) string {
	u.t.Helper()
	dir := u.t.TempDir()
	u.shell("tar -xzf " + oldDefaultsChart + " -C " + dir)
	return "--values=" + filepath.Join(dir, platform.Server, name)
}

// checkStopped checks that the chart stops an upgrade for its new defaults, and returns its advice.
func (u *installer) checkStopped(flags ...string) string {
	u.t.Helper()
	out, err := u.try("", "helm", append([]string{"upgrade", platform.Server, currentChart}, flags...)...)
	if err == nil || !strings.Contains(out, "the chart's defaults have changed") {
		u.t.Fatalf("upgrade with %v: got %v, want a stop", flags, err)
	}
	return out
}

// findCommands returns the make install commands in the chart's advice.
func findCommands(t *testing.T, advice string, want int) []string {
	t.Helper()
	commands := makeInstallCommand.FindAllString(advice, -1)
	if len(commands) != want {
		t.Fatalf("got %d commands, want %d:\n%s", len(commands), want, advice)
	}
	return commands
}

// followAdvice runs a make install command, and returns Helm's notes. The stand-in for make runs the Helm command of
// cmd/release/install.sh, but builds no image.
func (u *installer) followAdvice(command string) string {
	u.t.Helper()
	const standIn = `make() { helm upgrade --install affinity-webhook "$CHART" --reset-then-reuse-values ${2#HELM_FLAGS=}; }`
	return u.shell(standIn + "\n" + command)
}

// returnToOldDefaults rolls back to the revision that installWithOldDefaults left.
func (u *installer) returnToOldDefaults() {
	u.t.Helper()
	u.shell("helm rollback " + platform.Server + " 2")
	finishRollout(u.t)
}

// installedRules returns the server's flags that the new defaults can change.
func installedRules(t *testing.T) (rules []string) {
	t.Helper()
	isRule := regexp.MustCompile(`^--(platform-|reserved-nodes|wait-for-server)`).MatchString
	for _, arg := range get(t, platform.Server, &appsv1.Deployment{}).Spec.Template.Spec.Containers[0].Args {
		if isRule(arg) {
			rules = append(rules, arg)
		}
	}
	slices.Sort(rules)
	return rules
}

func checkRules(t *testing.T, want []string) {
	t.Helper()
	if diff := cmp.Diff(want, installedRules(t)); diff != "" {
		t.Fatalf("the server's rules (-want +got):\n%s", diff)
	}
}
