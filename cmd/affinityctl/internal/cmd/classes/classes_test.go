package classes_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestClassesAnswers(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name string
		args []string
		file string
	}{
		{"all of them", nil, "classes.txt"},
		{"all of them for programs", []string{"-o", "json"}, "classes.json"},
		{"everything about one", []string{"dc12"}, "class.txt"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, "", append([]string{"classes", "-f", "testdata/cluster.yaml"}, tt.args...)...)
			if code != 0 || errs != "" {
				t.Errorf("exit code %d, stderr %q", code, errs)
			}
			clitest.Golden(t, tt.file, out)
		})
	}
}

func TestClassesOfANamespaceSayWhatTheyAreToIt(t *testing.T) {
	t.Parallel()
	cluster := clitest.Serve(t, clitest.ShopSnapshot)
	kubeconfig := cluster.Kubeconfig(t, "shop")
	code, out, errs := clitest.Invoke(t, "", "classes", "-n", "tenant-acme", "--kubeconfig", kubeconfig)
	if code != 0 || errs != "" {
		t.Errorf("exit code %d, stderr %q", code, errs)
	}
	clitest.Golden(t, "classes-tenant.txt", out)
	cluster.Forbid("nodes", "pods", "tenants", "helmreleases")
	code, out, errs = clitest.Invoke(t, "", "classes", "-n", "tenant-acme", "--kubeconfig", kubeconfig)
	if code != 1 || errs != "" {
		t.Errorf("exit code %d, stderr %q", code, errs)
	}
	clitest.Golden(t, "classes-little.txt", out)
	if code, _, _ := clitest.Invoke(t, "", "classes", "--kubeconfig", kubeconfig); code != 1 {
		t.Errorf("all classes: exit code %d", code)
	}
	if code, _, errs := clitest.Invoke(t, "", "classes", "-n", "none", "--kubeconfig", kubeconfig); code != 2 {
		t.Errorf("a namespace that there is not: exit code %d, %s", code, errs)
	}
}

func TestClassesExitCodes(t *testing.T) {
	t.Parallel()
	nowhere := filepath.Join(t.TempDir(), "kubeconfig")
	const cluster = `{"apiVersion":"v1","kind":"Config","clusters":[{"name":"a","cluster":{"server":"https://127.0.0.1:1"}}],` +
		`"contexts":[{"name":"a","context":{"cluster":"a"}}],"current-context":"a"}`
	if err := os.WriteFile(nowhere, []byte(cluster), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		name   string
		args   []string
		code   int
		stderr string
	}{
		{"a class that is not there", []string{"dc9", "-f", "testdata/cluster.yaml"}, 2, `AffinityClass "dc9" not found`},
		{"a file that is not there", []string{"-f", "testdata/none.yaml"}, 2, "none.yaml"},
		{"two names", []string{"a", "b"}, 2, "accepts at most 1 arg"},
		{"a kubeconfig that is not there", []string{"--kubeconfig", "testdata/none"}, 4, "testdata/none"},
		{"a cluster that does not answer", []string{"--kubeconfig", nowhere}, 4, "127.0.0.1:1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, _, errs := clitest.Invoke(t, "", append([]string{"classes"}, tt.args...)...)
			if code != tt.code || !strings.Contains(errs, tt.stderr) {
				t.Errorf("exit code %d, stderr %q; want %d and %q", code, errs, tt.code, tt.stderr)
			}
		})
	}
}

func TestClassesOfFilesSayWhatTheFilesLack(t *testing.T) {
	t.Parallel()
	code, out, errs := clitest.Invoke(t, "", "classes", "-f", "testdata/classes.yaml")
	for _, note := range []string{"note: the files have no Nodes: ", "note: the files have no HelmReleases: ", "note: the files have no Tenants: "} {
		if code != 1 || errs != "" || !strings.Contains(out, note) {
			t.Errorf("exit code %d, stderr %q, no %q in\n%s", code, errs, note, out)
		}
	}
	all := "{apiVersion: v1, kind: Node, metadata: {name: a}}\n---\n" +
		"{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: a}}\n---\n" +
		"{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: a}}\n"
	if code, out, errs := clitest.Invoke(t, all, "classes", "-f", "-", "-f", "testdata/classes.yaml"); code != 0 || strings.Contains(out, "note: ") || errs != "" {
		t.Errorf("nothing lacks, and yet: exit code %d: %s%s", code, out, errs)
	}
}
