package e2e_test

import (
	"bytes"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// affinityctl runs the affinityctl binary. kubeconfig is empty for commands that need no cluster.
func affinityctl(t *testing.T, kubeconfig string, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	path, err := controlplane.Binary("affinityctl")
	if err != nil {
		t.Fatal(err)
	}
	if kubeconfig != "" {
		args = append(args, "--kubeconfig", kubeconfig)
	}
	var out, errOut bytes.Buffer
	command := exec.CommandContext(t.Context(), path, args...)
	command.Stdout, command.Stderr, command.Env = &out, &errOut, controlplane.Env("HOME="+t.TempDir())
	err = command.Run()
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return out.String(), errOut.String(), command.ProcessState.ExitCode()
}

func TestAffinityctlClasses_MatchesKubectl(t *testing.T) {
	ns := governed(t, "ctl")
	createClasses(t, guideClass(t, "dc12"), classWithAction("soft", v1alpha1.Warn))
	for name, class := range map[string]string{"one": "soft", "two": "soft", "three": "dc12"} {
		deploy(t, release{ns, name, class})
	}
	var out string
	harness.Eventually(t, func() error {
		var errOut string
		var code int
		if out, errOut, code = affinityctl(t, cp.Kubeconfig(), "classes"); code != 0 || errOut != "" {
			return fmt.Errorf("affinityctl classes exited with status %d: %s", code, errOut)
		}
		// The server updates the node counts asynchronously.
		if diff := cmp.Diff(kubectlClassRows(t), parseTable(out, 0, 1, 2, 6)); diff != "" {
			return fmt.Errorf("kubectl (-) and affinityctl (+) differ:\n%s", diff)
		}
		return nil
	})
	t.Logf("$ affinityctl classes\n%s", out)
	one, _, code := affinityctl(t, cp.Kubeconfig(), "classes", "soft")
	for _, want := range []string{"soft", zone + "=dc1", "Warn", "3 (dc1-a, dc1-b, dc1-c)", "2 (ctl/one, ctl/two)"} {
		if code != 0 || !strings.Contains(one, want) {
			t.Errorf("affinityctl classes soft does not show %q (%d):\n%s", want, code, one)
		}
	}
	if _, output, code := affinityctl(t, cp.Kubeconfig(), "classes", "none"); code != 2 || !strings.HasPrefix(output, `error: AffinityClass "none" not found`) {
		t.Errorf("affinityctl classes none exited with status %d: %s", code, output)
	}
}

// kubectlClassRows returns the name, action, node count and release count of each class, as kubectl
// shows them.
func kubectlClassRows(t *testing.T) [][]string {
	t.Helper()
	out, errOut, err := kubectl(t, "", "get", "affinityclasses", "-o",
		"custom-columns=NAME:.metadata.name,ACTION:.spec.enforcementAction,NODES:.status.nodes.matching,RELEASES:.status.releases")
	if err != nil {
		t.Fatalf("kubectl get affinityclasses: %v\n%s", err, errOut)
	}
	return parseTable(out, 0, 1, 2, 3)
}

// parseTable returns the given columns of a table whose cells are at least two spaces apart.
func parseTable(text string, columns ...int) [][]string {
	var rows [][]string
	for line := range strings.Lines(text) {
		var cells []string
		for cell := range strings.SplitSeq(strings.TrimSpace(line), "  ") {
			if cell = strings.TrimSpace(cell); cell != "" {
				cells = append(cells, cell)
			}
		}
		var row []string
		for _, column := range columns {
			if column < len(cells) {
				row = append(row, cells[column])
			}
		}
		rows = append(rows, row)
	}
	return rows
}

func TestAffinityctl_ReportsMissingPermissions(t *testing.T) {
	kubeconfig, err := env.Kubeconfig("nobody", "nobody", "system:authenticated")
	if err != nil {
		t.Fatal(err)
	}
	// Every user may read classes, but this user may not read the nodes and releases that they
	// cover.
	out, output, code := affinityctl(t, kubeconfig, "classes")
	if code != 1 || output != "" || !strings.Contains(out, "unknown") || !strings.Contains(out, `User "nobody" cannot list resource "nodes"`) {
		t.Errorf("affinityctl classes exited with status %d:\n%s%s", code, out, output)
	}
	out, output, code = affinityctl(t, kubeconfig, "audit", "-A")
	if code != 4 || out != "" || !strings.Contains(output, `User "nobody" cannot list resource`) {
		t.Errorf("affinityctl audit exited with status %d:\n%s%s", code, out, output)
	}
}
