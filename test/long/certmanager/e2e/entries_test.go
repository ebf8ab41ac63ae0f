package e2e_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/entries"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// These tests turn webhook entries on and off with the helm program, beside the real CA injector.
// They need no server, so the control plane has no controllers and the Deployment has no Pods.

const (
	currentChart = "../../../../charts/affinity-webhook"
	// previousChart is release 0.17.0.
	previousChart = "../../../integration/installation/install/testdata/affinity-webhook-82301120.tgz"

	helm3Variable = "AFFINITYCLASS_TEST_HELM3"
)

// releasedValues are the installations of a released chart that the tests upgrade.
var releasedValues = []string{
	"",
	platform.LabelledOnly,
	"platformNamespaces.mode=deny,previews.enabled=false,gkeAutopilot=true",
	"reservedNodes.mode=warn,platformNamespaces.labelKey=example.org/tenant,server.podLabels=false",
}

func TestEntries_Helm4(t *testing.T) {
	program, err := controlplane.Binary("helm")
	if err != nil {
		t.Fatal(err)
	}
	switchEntries(t, program)
}

func TestEntries_Helm3(t *testing.T) {
	program := os.Getenv(helm3Variable)
	if !filepath.IsAbs(program) {
		t.Skipf("NOT RUN: set %s to the absolute path of Helm 3", helm3Variable)
	}
	switchEntries(t, program)
}

func switchEntries(t *testing.T, program string) {
	ctrl.SetLogger(logr.Discard())
	cp := controlplane.ForTest(t, controlplane.Options{Components: []string{controlplane.Etcd, controlplane.APIServer}})
	w := &world{cp: cp, Platform: &platform.Platform{ControlPlane: cp, Client: newClient(t, cp)}}
	w.installKinds(t, certManagerCRDs(t))
	w.runCertManager(t)

	for _, s := range entries.Switches {
		t.Run("beside "+s.Base, func(t *testing.T) {
			r := w.installRelease(t, program, currentChart, s.Base)
			for _, value := range s.Values {
				r.switchAndRollBack(s.Base, joinValues(s.Base, value))
			}
		})
	}

	for _, values := range releasedValues {
		t.Run("from the previous release with "+values, func(t *testing.T) {
			r := w.installRelease(t, program, previousChart, values)
			r.upgrade(values)
			r.helm("rollback", name)
			r.check(previousChart, values)
			r.upgrade(values)
		})
	}
}

func joinValues(base, value string) string { return strings.TrimPrefix(base+","+value, ",") }

// release is an installation that one helm program manages.
type release struct {
	t       *testing.T
	world   *world
	program string
	env     []string
}

// commonValues leave out the CRDs, which take most of Helm's time.
const commonValues = "--set=crds.install=false"

func (w *world) installRelease(t *testing.T, program, chart, values string) *release {
	t.Helper()
	home := t.TempDir()
	r := &release{t: t, world: w, program: program, env: []string{
		"KUBECONFIG=" + w.cp.Kubeconfig(), "HOME=" + home, "HELM_NAMESPACE=" + namespace,
	}}
	t.Cleanup(func() { r.helm("uninstall", name, "--ignore-not-found") })
	r.helm("install", name, chart, "--create-namespace", commonValues, "--set="+values)
	r.check(chart, values)
	return r
}

func (r *release) helm(args ...string) {
	r.t.Helper()
	command := exec.Command(r.program, args...) // no context: it also runs during cleanup
	command.Env = r.env
	if out, err := command.CombinedOutput(); err != nil {
		r.t.Fatalf("%s: %v\n%s", command, err, out)
	}
}

func (r *release) upgrade(values string) {
	r.t.Helper()
	r.helm("upgrade", name, currentChart, commonValues, "--set="+values)
	r.check(currentChart, values)
}

// switchAndRollBack upgrades to the other values and back, and then rolls back across both switches.
func (r *release) switchAndRollBack(installed, other string) {
	r.t.Helper()
	r.upgrade(other)
	r.upgrade(installed)
	for _, values := range []string{other, installed} {
		r.helm("rollback", name)
		r.check(currentChart, values)
	}
}

// check waits until the injector co-owns every entry, and checks that they are those of a new installation.
func (r *release) check(chart, values string) {
	r.t.Helper()
	harness.Eventually(r.t, func() error {
		for _, configuration := range entries.Installed(r.t, r.world.Client) {
			if err := checkInjected(configuration); err != nil {
				return fmt.Errorf("%s %s: %w", configuration.GetKind(), configuration.GetName(), err)
			}
		}
		return nil
	})
	entries.CheckInstalled(r.t, r.world.Client, chart, values)
}

func checkInjected(configuration *unstructured.Unstructured) error {
	appliedByInjector := func(entry metav1.ManagedFieldsEntry) bool {
		return strings.HasSuffix(entry.Manager, "cainjector") && entry.Operation == metav1.ManagedFieldsOperationApply
	}
	if !slices.ContainsFunc(configuration.GetManagedFields(), appliedByInjector) {
		return errors.New("the injector has not applied it")
	}
	for _, item := range configuration.Object["webhooks"].([]any) {
		webhook := item.(map[string]any)
		if webhook["clientConfig"].(map[string]any)["caBundle"] == nil {
			return fmt.Errorf("%s has no caBundle", webhook["name"])
		}
	}
	return nil
}
