package tasks_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// This file runs the code blocks of a page.

// commandTimeout ends a command that would wait forever, such as the status of a stalled rollout.
const commandTimeout = 3 * time.Minute

var (
	fencedBlock = regexp.MustCompile("(?s)```(\\w*)\n(.*?)```")
	// fileComment matches the first line of a block that the reader saves as a file.
	fileComment = regexp.MustCompile(`^# (\S+\.\w+)\n`)
	prompt      = regexp.MustCompile(`(?m)^\$ `)
	// variableText matches what differs between runs: timestamps, ages and the suffixes of generated names.
	variableText = regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:.]+Z|\b(\d+[ms])+\b *|-[b-df-hj-np-tv-z2-9]{5,10}\b`)
)

func readPage(t *testing.T, page string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join("../../../..", page))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// textFrom returns a page from the line that starts with prefix to its end.
func textFrom(t *testing.T, page, prefix string) string {
	t.Helper()
	_, text, found := strings.Cut(readPage(t, page), "\n"+prefix)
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

// splitAt returns a text before and after the first line that starts with prefix.
func splitAt(t *testing.T, text, prefix string) (before, after string) {
	t.Helper()
	before, after, found := strings.Cut(text, "\n"+prefix)
	if !found {
		t.Fatalf("no line starts with %q in:\n%s", prefix, text)
	}
	return before, after
}

// clusterShell runs shell commands as a user of a cluster.
type clusterShell struct {
	t          *testing.T
	kubeconfig string
	dir        string
	server     *installation  // nil without a cluster
	velero     *veleroStandIn // nil unless the page uses Velero
}

// newShell returns a shell in a new directory, which has links to the repository's charts and config.
func newShell(t *testing.T, kubeconfig string) clusterShell {
	t.Helper()
	root, err := controlplane.Root()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for _, name := range []string{"charts", "config"} {
		if err := os.Symlink(filepath.Join(root, name), filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	return clusterShell{t: t, kubeconfig: kubeconfig, dir: dir}
}

// adminOf returns the shell for the admin of an installation's cluster.
func (s clusterShell) adminOf(server *installation) clusterShell {
	s.server = server
	s.kubeconfig = server.ControlPlane.Kubeconfig()
	return s
}

// in returns the shell for a subtest.
func (s clusterShell) in(t *testing.T) clusterShell {
	s.t = t
	return s
}

func (s clusterShell) save(name, content string) {
	s.t.Helper()
	path := filepath.Join(s.dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		s.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

// follow saves the files of a text, runs its sh blocks, and compares the output of its console blocks.
// It runs each sh block once, so a page that lacks a necessary wait fails.
func (s clusterShell) follow(text string) {
	s.t.Helper()
	for _, block := range fencedBlock.FindAllStringSubmatch(text, -1) {
		switch language, body := block[1], block[2]; {
		case strings.HasPrefix(body, "flux create source "):
			// The stand-in for source-controller reads charts from a directory.
		case strings.HasPrefix(body, "helm upgrade affinity-webhook "):
			s.server.upgrade(s.t, body, s.dir)
		case strings.HasPrefix(body, "velero "):
			s.velero.run(s, body)
		case strings.HasPrefix(body, "# config/samples/"):
			// The reader has this file already. test/quick/docs compares the block with it.
		case fileComment.MatchString(body):
			s.save(fileComment.FindStringSubmatch(body)[1], body)
		case language == "sh":
			s.succeed(body)
		case language == "console":
			for _, step := range prompt.Split(body, -1)[1:] {
				command, output, _ := strings.Cut(step, "\n")
				s.checkTranscript(command, output)
			}
		default:
			s.t.Fatalf("cannot run a block of type %q:\n%s", language, body)
		}
	}
}

// maxRepeats limits how often a reader is expected to repeat a command that only shows the state of the cluster.
const maxRepeats = 15

// checkTranscript compares the output of a page's command. It repeats only a command that changes nothing, because
// the controllers and the scheduler need a moment to act on the previous step.
func (s clusterShell) checkTranscript(command, want string) {
	s.t.Helper()
	for repeats := 0; ; repeats++ {
		output, _ := s.run("set +e; " + command)
		if matchesTranscript(output, want) {
			if repeats > 0 {
				s.t.Logf("repeated %d times: %s", repeats, command)
			}
			return
		}

		if !onlyShowsState(command) || repeats == maxRepeats {
			s.t.Fatalf("after %d repeats, %s printed\n%s\nwant\n%s", repeats, command, output, want)
		}
		time.Sleep(time.Second)
	}
}

var showsState = regexp.MustCompile(`^(kubectl get|affinityctl (why|classes|workloads)|jq) |^kubectl .* --dry-run=server`)

// onlyShowsState reports whether a command neither changes the cluster nor decides whether the reader goes on.
func onlyShowsState(command string) bool {
	hasNextStep := strings.Contains(command, "&&") || strings.Contains(command, "-f -")
	return showsState.MatchString(command) && !hasNextStep
}

func TestOracle_OnlyShowsState(t *testing.T) {
	for command, want := range map[string]bool{
		"kubectl get pods -o name | sort":                  true,
		"kubectl run plain --image=nginx --dry-run=server": true,
		"affinityctl why deployment/web":                   true,
		"kubectl run train --image=nginx":                  false,
		"kubectl get pod web -o yaml | kubectl apply -f -": false,
		"kubectl get pod web && kubectl delete pod web":    false,
		"affinityctl adopt shop --apply":                   false,
		"affinityctl impact -f classes.yaml":               false,
		"affinityctl audit -n shop":                        false,
	} {
		if got := onlyShowsState(command); got != want {
			t.Errorf("%s: got %t, want %t", command, got, want)
		}
	}
}

// succeed runs a script once, and returns its output.
func (s clusterShell) succeed(script string) string {
	s.t.Helper()
	output, err := s.run(script)
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", script, err, output)
	}
	return output
}

// await repeats one of the test's own checks until it succeeds.
func (s clusterShell) await(script string) {
	s.t.Helper()
	harness.Eventually(s.t, func() error {
		if output, err := s.run(script); err != nil {
			return fmt.Errorf("%s: %w\n%s", script, err, output)
		}
		return nil
	})
}

// expect is like await for the output of a check. It ignores the exit status, which is 1 when affinityctl reports a denial.
func (s clusterShell) expect(command, want string) {
	s.t.Helper()
	harness.Eventually(s.t, func() error {
		output, _ := s.run("set +e; " + command)
		if !matchesTranscript(output, want) {
			return fmt.Errorf("%s printed\n%s\nwant\n%s", command, output, want)
		}
		return nil
	})
}

// matchesTranscript compares output with a page's text, in which a line "..." stands for any lines.
func matchesTranscript(output, shown string) bool {
	var pattern strings.Builder
	for line := range strings.Lines(variableText.ReplaceAllString(shown, "*")) {
		if line == "...\n" {
			pattern.WriteString(`(.*\n)+`)
		} else {
			pattern.WriteString(regexp.QuoteMeta(line))
		}
	}
	return regexp.MustCompile("^" + pattern.String() + "$").MatchString(variableText.ReplaceAllString(output, "*"))
}

func (s clusterShell) run(script string) (string, error) {
	ctx, cancel := context.WithTimeout(s.t.Context(), commandTimeout)
	defer cancel()
	command := exec.CommandContext(ctx, "sh", "-ec", script)
	command.Dir, command.WaitDelay = s.dir, 10*time.Second
	command.Env = append(os.Environ(), "KUBECONFIG="+s.kubeconfig, "PATH="+pathWith(s.t, "affinityctl", "kubectl", "helm"))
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
