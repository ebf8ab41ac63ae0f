package cmd_test

import (
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/version"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

func TestVersion_Server(t *testing.T) {
	t.Parallel()
	deployed := apiserver.New(t, `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"namespace":"affinity-system","name":"affinity-webhook",`+
		`"labels":{"app.kubernetes.io/name":"affinity-webhook","app.kubernetes.io/version":"0.2.0"}},`+
		`"spec":{"template":{"spec":{"containers":[{"image":"registry.example/affinity-webhook:0.2.0@sha256:00"}]}}}}`)
	for _, tt := range []struct {
		args, want string
	}{
		{"", "\naffinity-webhook version v0.2.0\n"},
		{"--server-namespace=shop", "could not determine the server version: no affinity-webhook in namespace shop\n"},
	} {
		args := append([]string{"version", "--kubeconfig", deployed.Kubeconfig(t, "shop")}, strings.Fields(tt.args)...)
		if code, out, errs := clitest.Invoke(t, "", args...); code != 0 || !strings.HasSuffix(out, tt.want) || errs != "" {
			t.Errorf("%s: exit code %d, %q, stderr %q", tt.args, code, out, errs)
		}
		if code, out, _ := clitest.Invoke(t, "", append(args, "--client")...); code != 0 || strings.Count(out, "\n") != 1 {
			t.Errorf("the client alone: exit code %d, %q", code, out)
		}
	}
}

// "make install" runs an image of the checkout with a chart that has a fixed version.
func TestVersion_InstalledFromCheckout(t *testing.T) {
	t.Parallel()
	const deployment = `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"namespace":"affinity-system","name":"affinity-webhook",
"labels":{"app.kubernetes.io/name":"affinity-webhook","app.kubernetes.io/version":"0.1.0"}},
"spec":{"template":{"spec":{"containers":[{"image":"registry.example/affinity-webhook:dev-0123456789ab@sha256:00"}]}}}}`
	published := clitest.DefaultInstallationSettings()
	published.Version = "v0.0.0-20260102030405-0123456789ab"
	cluster := apiserver.New(t, deployment)
	kubeconfig := cluster.Kubeconfig(t, "shop")
	if _, out, _ := clitest.Invoke(t, "", "version", "--kubeconfig", kubeconfig); strings.Contains(out, "v0.1.0") {
		t.Errorf("the chart's version is reported as the server's: %s", out)
	}
	cluster.Add(t, []byte(clitest.SettingsConfigMap(t, published)))
	if _, out, _ := clitest.Invoke(t, "", "version", "--kubeconfig", kubeconfig); !strings.HasSuffix(out, " version "+published.Version+"\n") {
		t.Errorf("the published version is not reported: %s", out)
	}
}

func TestVersion_CommandAndFlag(t *testing.T) {
	t.Setenv("KUBECONFIG", filepath.Join(t.TempDir(), "none"))
	want := "affinityctl version " + version.Client() + "\n"
	for _, arg := range []string{"version", "--version"} {
		if code, out, errs := clitest.Invoke(t, "", arg); code != 0 || out != want || errs != "" {
			t.Errorf("%s: exit code %d, %q, stderr %q; want %q, made by %s", arg, code, out, errs, want, runtime.Version())
		}
	}
}
