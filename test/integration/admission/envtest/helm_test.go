package envtest

import (
	"bytes"
	"os"
	"os/exec"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

const chart = root + "/charts/affinity-webhook"

// Classes survive every Helm operation. The test needs its own API server, because Helm must
// install the CRDs. The class is created while no release is installed, because no server answers
// the webhooks.
func TestChart_ClassesSurviveUninstall(t *testing.T) {
	t.Parallel()
	helm, c := newHelm(t)
	helm.run(t, "install", "affinity", chart, "--create-namespace")
	helm.run(t, "uninstall", "affinity")
	if err := c.Create(t.Context(), objects.Class("dc1", map[string]string{"zone": "dc1"})); err != nil {
		t.Fatal(err)
	}
	born := getClass(t, c).UID
	steps := []struct {
		name string
		args []string
	}{
		{"an installation", []string{"install", "affinity", chart}},
		{"an upgrade", []string{"upgrade", "affinity", chart}},
		{"a second upgrade", []string{"upgrade", "affinity", chart}},
		{"an upgrade that no longer installs CRDs", []string{"upgrade", "affinity", chart, "--set", "crds.install=false"}},
		{"an upgrade that installs them again", []string{"upgrade", "affinity", chart}},
		{"an uninstall", []string{"uninstall", "affinity"}},
		{"a second installation", []string{"install", "affinity", chart}},
		{"a last uninstall", []string{"uninstall", "affinity"}},
	}
	for _, step := range steps {
		helm.run(t, step.args...)
		if after := getClass(t, c).UID; after != born {
			t.Fatalf("after %s the class was recreated", step.name)
		}
	}
	var webhooks admissionv1.ValidatingWebhookConfiguration
	err := c.Get(t.Context(), client.ObjectKey{Name: "affinity-affinity-webhook"}, &webhooks)
	if !apierrors.IsNotFound(err) {
		t.Errorf("the webhook configuration still exists after uninstall: %v", err)
	}
}

func getClass(t *testing.T, c client.Client) *v1alpha1.AffinityClass {
	t.Helper()
	var class v1alpha1.AffinityClass
	if err := c.Get(t.Context(), client.ObjectKey{Name: "dc1"}, &class); err != nil {
		t.Fatal(err)
	}
	return &class
}

// helm runs the helm binary against a dedicated API server.
type helm struct {
	server *controlplane.ControlPlane
	home   string
}

// newHelm starts an API server with stand-ins for cert-manager's CRDs, and also returns a client
// for it.
func newHelm(t *testing.T) (*helm, client.Client) {
	t.Helper()
	server := controlplane.ForTest(t, controlplane.Options{Components: controlplane.APIOnly()})
	config, err := server.RESTConfig()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := envtest.InstallCRDs(config, envtest.CRDInstallOptions{Paths: []string{"testdata"}, ErrorIfPathMissing: true}); err != nil {
		t.Fatal(err)
	}
	return &helm{server: server, home: t.TempDir()}, newClient(t, config)
}

// programPath returns the path of a binary in bin/.
func programPath(t *testing.T, name string) string {
	t.Helper()
	path, err := controlplane.Binary(name)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// renderChart runs helm template on the chart.
func renderChart(t *testing.T, args ...string) []byte {
	t.Helper()
	var problems bytes.Buffer
	command := exec.CommandContext(t.Context(), programPath(t, "helm"), append([]string{"template", "affinity", chart}, args...)...)
	command.Stderr = &problems
	stream, err := command.Output()
	if err != nil {
		t.Fatalf("helm template %v: %v\n%s", args, err, &problems)
	}
	return stream
}

func (h *helm) run(t *testing.T, args ...string) {
	t.Helper()
	command := exec.CommandContext(t.Context(), programPath(t, "helm"), append(args, "--namespace", "affinity-system", "--kubeconfig", h.server.Kubeconfig())...)
	command.Env = append(os.Environ(), "HELM_CACHE_HOME="+h.home, "HELM_CONFIG_HOME="+h.home, "HELM_DATA_HOME="+h.home)
	if output, err := command.CombinedOutput(); err != nil {
		t.Fatalf("helm %v: %v\n%s", args, err, output)
	}
}
