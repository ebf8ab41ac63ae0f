// Package tasks_test carries out ordinary tasks with affinityctl and kubectl, as a new user would. It
// uses the real API server, controllers, scheduler and webhook server. The server is a process and
// has no Deployment, and KWOK simulates the nodes.
package tasks_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

func TestMain(m *testing.M) {
	controlplane.RequireForPackage()
	m.Run()
}

// user runs commands with one kubeconfig.
type user struct{ kubeconfig, home string }

// run runs a command line without a shell, and returns its output and exit code.
func (u user) run(t *testing.T, line string) (string, int) {
	t.Helper()
	words := strings.Fields(line)
	path, err := controlplane.Binary(words[0])
	if err != nil {
		t.Fatal(err)
	}
	command := exec.CommandContext(t.Context(), path, words[1:]...)
	command.Env = controlplane.Env("HOME="+u.home, "KUBECONFIG="+u.kubeconfig)
	out, err := command.CombinedOutput()
	if err != nil && !errors.As(err, new(*exec.ExitError)) {
		t.Fatal(err)
	}
	return string(out), command.ProcessState.ExitCode()
}

// mustRun runs a command that sets up a test.
func (u user) mustRun(t *testing.T, line string) string {
	t.Helper()
	out, code := u.run(t, line)
	if code != 0 {
		t.Fatalf("%s: exit code %d:\n%s", line, code, out)
	}
	return out
}

// waitForStatus waits until affinityctl status exits with code, and has each of the wanted entries:
// "check result" for a check, or "check result reason" for a finding.
func (u user) waitForStatus(t *testing.T, code int, want ...string) {
	t.Helper()
	harness.Eventually(t, func() error {
		out, got := u.run(t, "affinityctl status -o json")
		var report struct {
			Checks []struct {
				Name, Result string
				Findings     []struct{ Result, Reason string }
			}
		}
		if err := json.Unmarshal([]byte(out), &report); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		var entries []string
		for _, c := range report.Checks {
			entries = append(entries, c.Name+" "+c.Result)
			for _, f := range c.Findings {
				entries = append(entries, c.Name+" "+f.Result+" "+f.Reason)
			}
		}
		if got != code || slices.ContainsFunc(want, func(entry string) bool { return !slices.Contains(entries, entry) }) {
			return fmt.Errorf("exit code %d, want %d and %q:\n%s", got, code, want, out)
		}
		return nil
	})
}

// maxCommands is the number of commands that an ordinary task may take.
const maxCommands = 5

// task counts the commands of one task, and checks that a new user can find each of them.
type task struct {
	user
	documentation string // the guide and the top-level help
	commands      int
}

func (u user) startTask(t *testing.T) *task {
	t.Helper()
	guide := section(t, tenantsGuide, "## A namespace with workloads")
	documentation := strings.ReplaceAll(guide+u.mustRun(t, "affinityctl --help"), "\\\n", " ")
	return &task{user: u, documentation: strings.Join(strings.Fields(documentation), " ")}
}

// do runs the next command of the task, and returns its output.
func (k *task) do(t *testing.T, line string, wantCode int) string {
	t.Helper()
	if k.commands++; k.commands > maxCommands {
		t.Fatalf("the task takes more than %d commands", maxCommands)
	}
	if !strings.Contains(k.documentation, line) {
		t.Errorf("neither the guide nor affinityctl --help has the command %q", line)
	}
	out, code := k.run(t, line)
	t.Logf("$ %s\n%s", line, out)
	if code != wantCode {
		t.Fatalf("%s: exit code %d, want %d", line, code, wantCode)
	}
	return out
}
