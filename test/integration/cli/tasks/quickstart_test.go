package tasks_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/platform"
	"github.com/cozystack/affinityclass/test/integration/delivery/charts"
)

const uninstallPage = "docs/install/uninstall.md"

var fencedBlock = regexp.MustCompile("(?s)```(\\w*)\n(.*?)```")

// Follows the quickstart, the README's first example, the Flux tutorial and the uninstall page on a
// real control plane. fluxlike stands in for Flux, and testdata/charts/podinfo for the public chart.
func TestQuickstart_WorksOnControlPlane(t *testing.T) {
	cp := controlplane.ForTest(t, controlplane.Options{})
	if _, err := platform.Install(t.Context(), cp, platform.Options{}); err != nil {
		t.Fatal(err)
	}
	node := controlplane.NodeSpec{Name: "node", Labels: map[string]string{corev1.LabelTopologyZone: "dc1"}}
	if err := cp.AddNodes(t.Context(), []controlplane.NodeSpec{node}); err != nil {
		t.Fatal(err)
	}
	if err := charts.Run(t.Context(), cp, "test/integration/cli/tasks/testdata/charts"); err != nil {
		t.Fatal(err)
	}
	shell := clusterShell{t, cp.Kubeconfig()}

	// test/integration/installation/install covers step 1.
	shell.follow(textFrom(t, "docs/quickstart.md", "## 2. "))

	shell.succeed(fencedBlock.FindStringSubmatch(textFrom(t, "README.md", "Three commands"))[2])
	shell.expect("kubectl get pods -n team -o 'jsonpath={.items[*].spec.nodeSelector}'", strings.TrimSpace(strings.Repeat(`{"`+corev1.LabelTopologyZone+`":"dc1"} `, 4)))

	// The uninstall needs a release with a delivered class.
	shell.follow(section(t, "docs/guides/charts.md", "## Try it with Flux"))
	shell.expect("kubectl get pods -n shop -o 'jsonpath={.items[*].spec.nodeName}'", node.Name)
	shell.succeed(`test -n "$(kubectl get affinityclass dc1 -o 'jsonpath={.metadata.finalizers}')"`)

	// This stands in for helm uninstall. The other steps must work without the server.
	shell.succeed("kubectl delete validatingwebhookconfiguration,mutatingwebhookconfiguration --all")
	if err := cp.Kill(platform.Server); err != nil {
		t.Fatal(err)
	}
	shell.follow(section(t, uninstallPage, "## 2. "))
	shell.expect("kubectl get deployment podinfo -n shop -o 'jsonpath={.spec.template.spec.nodeSelector}'", "")
	shell.follow(textFrom(t, uninstallPage, "## 4. "))
	shell.expect("kubectl get crd -o name | grep cozystack.io", "")
}

// textFrom returns a page from the line that starts with prefix to its end.
func textFrom(t *testing.T, page, prefix string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join("../../../..", page))
	if err != nil {
		t.Fatal(err)
	}
	_, text, found := strings.Cut(string(content), "\n"+prefix)
	if !found {
		t.Fatalf("%s has no line that starts with %q", page, prefix)
	}
	return text
}

// section returns a page from the heading that starts with prefix to the next second-level heading.
func section(t *testing.T, page, prefix string) string {
	t.Helper()
	text, _, _ := strings.Cut(textFrom(t, page, prefix), "\n## ")
	return text
}

// clusterShell runs shell commands as the admin of a cluster. It retries them, because caches and
// controllers need a moment after each step.
type clusterShell struct {
	t          *testing.T
	kubeconfig string
}

// follow runs the sh blocks of a text, and compares the output of its console blocks.
func (s clusterShell) follow(text string) {
	s.t.Helper()
	for _, block := range fencedBlock.FindAllStringSubmatch(text, -1) {
		switch language, body := block[1], block[2]; {
		case strings.HasPrefix(body, "flux create source "):
			// fluxlike reads charts from a directory and needs no source.
		case language == "sh":
			s.succeed(body)
		case language == "console":
			command, output, _ := strings.Cut(strings.TrimPrefix(body, "$ "), "\n")
			s.expect(command, output)
		default:
			s.t.Fatalf("cannot run a block of type %q:\n%s", language, body)
		}
	}
}

func (s clusterShell) succeed(script string) {
	s.t.Helper()
	harness.Eventually(s.t, func() error {
		if output, err := s.run(script); err != nil {
			return fmt.Errorf("%s: %w\n%s", script, err, output)
		}
		return nil
	})
}

// expect ignores the exit status, which is 1 when affinityctl reports a denial.
func (s clusterShell) expect(command, want string) {
	s.t.Helper()
	harness.Eventually(s.t, func() error {
		if output, _ := s.run(command); output != want {
			return fmt.Errorf("%s printed\n%s\nwant\n%s", command, output, want)
		}
		return nil
	})
}

func (s clusterShell) run(script string) (string, error) {
	command := exec.CommandContext(s.t.Context(), "sh", "-ec", script)
	command.Env = append(os.Environ(), "KUBECONFIG="+s.kubeconfig, "PATH="+pathWith(s.t, "affinityctl", "kubectl"))
	output, err := command.CombinedOutput()
	return string(output), err
}

// pathWith returns a PATH that starts with the directories of the named built programs.
func pathWith(t *testing.T, programs ...string) string {
	t.Helper()
	var dirs []string
	for _, name := range programs {
		path, err := controlplane.Binary(name)
		if err != nil {
			t.Fatal(err)
		}
		dirs = append(dirs, filepath.Dir(path))
	}
	return strings.Join(append(dirs, os.Getenv("PATH")), ":")
}
