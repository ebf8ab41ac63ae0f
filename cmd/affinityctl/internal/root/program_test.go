package root_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/root"
	"github.com/cozystack/affinityclass/test/harness"
)

// asProgram in the environment makes the test binary the program itself, so that
// examples run as they are typed.
const asProgram = "AFFINITYCTL_TEST_AS_PROGRAM"

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" {
		os.Exit(root.Main())
	}
	clitest.Main(m)
}

// program puts affinityctl, and what examples pipe from, into a folder.
func program(t *testing.T) string {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	bin := t.TempDir()
	for name, text := range map[string]string{
		"affinityctl": "#!/bin/sh\n" + asProgram + "=1 exec '" + self + "' \"$@\"\n",
		"kustomize":   "#!/bin/sh\ncat deployment.yaml\n",
		"kubectl": "#!/bin/sh\ncat >/dev/null\ncase \"$*\" in *dry-run=client*)\n" +
			"echo '{apiVersion: v1, kind: Namespace, metadata: {name: shop}}' ;; esac\n",
	} {
		if err := os.WriteFile(filepath.Join(bin, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return bin
}

// copyOf is a copy of the folder that examples are typed in.
func copyOf(t *testing.T, folder string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(folder)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// listener is told of what a command says, and interrupts one that goes on until then.
type listener struct {
	said      bytes.Buffer // not embedded: it would be read into, past Write
	interrupt func()
}

func (s *listener) Write(text []byte) (int, error) {
	if bytes.Contains(text, []byte("Press Ctrl-C to stop")) {
		s.interrupt()
	}
	return s.said.Write(text)
}

// try runs a command line as a shell would, and gives its exit code.
func try(t *testing.T, bin, dir, line string) (int, string) {
	t.Helper()
	command := exec.CommandContext(t.Context(), "sh", "-c", "trap : INT; "+line) // the interrupt is the command's
	command.Dir = dir
	command.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "KUBECONFIG="+filepath.Join(dir, "no-cluster"))
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	out := &listener{interrupt: func() { _ = syscall.Kill(-command.Process.Pid, syscall.SIGINT) }}
	command.Stdout, command.Stderr = out, out
	err := command.Run()
	var failed *exec.ExitError
	if err != nil && !errors.As(err, &failed) {
		t.Fatal(err)
	}
	return command.ProcessState.ExitCode(), out.said.String()
}

// examples are the command lines of a verb's help.
func examples(cmd *cobra.Command) []string {
	var lines []string
	for line := range strings.SplitSeq(strings.ReplaceAll(cmd.Example, "\\\n", " "), "\n") {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
			lines = append(lines, line)
		}
	}
	return lines
}

// verbs are the commands that do something, those of other commands too.
func verbs(of *cobra.Command) []*cobra.Command {
	var found []*cobra.Command
	for _, cmd := range of.Commands() {
		if cmd.Hidden {
			continue
		}
		if cmd.Runnable() && !cmd.HasSubCommands() {
			found = append(found, cmd)
		}
		found = append(found, verbs(cmd)...)
	}
	return found
}

// onFiles says whether a command reads files alone.
var onFiles = regexp.MustCompile(` (-f|--chart|--snapshot) `)

func TestExamplesRun(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: starts a process for every help example")
	}
	bin := program(t)
	for _, cmd := range verbs(root.New()) {
		lines := examples(cmd)
		if len(lines) == 0 {
			t.Errorf("%s has no example", cmd.Name())
		}
		for _, line := range lines {
			t.Run(line, func(t *testing.T) {
				may := []int{0, exit.CodeNegative, exit.CodeNoCapacity}
				if !onFiles.MatchString(line) || cmd.Name() == "why" || cmd.Name() == "impact" || cmd.Name() == "preview" && !strings.Contains(line, "--snapshot") {
					may = append(may, exit.CodeUnavailable) // there is none: all else was right
				}
				if code, out := try(t, bin, copyOf(t, "testdata/examples"), line); !slices.Contains(may, code) {
					t.Errorf("exit code %d, want one of %v\n%s", code, may, out)
				}
			})
		}
	}
}

func TestAPluginIsCalledAsItsUserCallsIt(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	cmd := root.ForProgram(root.New(), "/usr/local/bin/kubectl-affinity")
	cmd.SetArgs([]string{"check", "--help"})
	cmd.SetOut(&out)
	if code := root.Execute(context.Background(), cmd, &out); code != 0 {
		t.Fatal(out.String())
	}
	if help := out.String(); !strings.Contains(help, "kubectl affinity check (-f FILE") || strings.Contains(help, "affinityctl") {
		t.Errorf("got %s", help)
	}
}

func TestTheProgramAloneSaysThatAClusterIsAway(t *testing.T) {
	if server := os.Getenv("AFFINITYCLASS_TEST_SERVER"); server != "" { // the process below
		os.Args = []string{"affinityctl", "lineage", "pod/a", "--kubeconfig", os.DevNull, "--server", server}
		os.Exit(root.Main())
	}
	away := clitest.Serve(t, clitest.ShopSnapshot)
	away.Close()
	program := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	program.Env = append(os.Environ(), "AFFINITYCLASS_TEST_SERVER="+away.URL, "HOME="+t.TempDir())
	if said, _ := program.CombinedOutput(); !bytes.HasPrefix(said, []byte("error: ")) {
		t.Errorf("%s", said)
	}
}

func TestAVerbThatHeedsNoContextCanBeInterrupted(t *testing.T) {
	if os.Getenv("AFFINITYCLASS_TEST_READS") != "" { // the process below
		os.Args = []string{"affinityctl", "check", "-f", "-"}
		os.Exit(root.Main())
	}
	program := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	program.Env = append(os.Environ(), "AFFINITYCLASS_TEST_READS=yes")
	in, err := program.StdinPipe()
	if err == nil {
		err = program.Start()
	}
	if err == nil {
		_, err = in.Write(make([]byte, 1<<20)) // more than a pipe holds: it reads by now
	}
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = program.Wait() }()
	harness.Holds(t, "it has ended", func() bool { return program.Process.Signal(os.Interrupt) != nil })
}
