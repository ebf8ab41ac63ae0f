package root_test

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/root"
)

// asProgram is the environment variable that makes the test binary act as affinityctl, so that
// examples can run in a shell.
const asProgram = "AFFINITYCTL_TEST_AS_PROGRAM"

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" {
		os.Exit(root.Main())
	}
	clitest.Main(m)
}

// program returns a directory for PATH with affinityctl and stand-ins for kubectl and kustomize.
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

// copyOf copies a directory to a temporary one, for examples to run in.
func copyOf(t *testing.T, folder string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(folder)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// interruptingWriter collects a command's output, and interrupts the ui command once it has started.
type interruptingWriter struct {
	output    bytes.Buffer // not embedded, because io.Copy would call its ReadFrom instead of Write
	interrupt func()
}

func (s *interruptingWriter) Write(text []byte) (int, error) {
	if bytes.Contains(text, []byte("Press Ctrl-C to stop")) {
		s.interrupt()
	}
	return s.output.Write(text)
}

// try runs a command line in a shell, and returns its exit status and output.
func try(t *testing.T, bin, dir, line string) (int, string) {
	t.Helper()
	command := exec.CommandContext(t.Context(), "sh", "-c", "trap : INT; "+line) // only the command may react to SIGINT
	command.Dir = dir
	command.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "KUBECONFIG="+filepath.Join(dir, "no-cluster"))
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	out := &interruptingWriter{interrupt: func() { _ = syscall.Kill(-command.Process.Pid, syscall.SIGINT) }}
	command.Stdout, command.Stderr = out, out
	err := command.Run()
	var failed *exec.ExitError
	if err != nil && !errors.As(err, &failed) {
		t.Fatal(err)
	}
	return command.ProcessState.ExitCode(), out.output.String()
}

// examples returns the command lines in a command's help.
func examples(cmd *cobra.Command) []string {
	var lines []string
	for line := range strings.SplitSeq(strings.ReplaceAll(cmd.Example, "\\\n", " "), "\n") {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
			lines = append(lines, line)
		}
	}
	return lines
}

// leafCommands returns all visible, runnable commands below parent.
func leafCommands(parent *cobra.Command) []*cobra.Command {
	var found []*cobra.Command
	for _, cmd := range parent.Commands() {
		if cmd.Hidden {
			continue
		}
		if cmd.Runnable() && !cmd.HasSubCommands() {
			found = append(found, cmd)
		}
		found = append(found, leafCommands(cmd)...)
	}
	return found
}

// readsFiles matches a command line that reads files instead of a cluster.
var readsFiles = regexp.MustCompile(` (-f|--chart|--snapshot) `)

func TestHelp_ExamplesRun(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: starts a process for every help example")
	}
	bin := program(t)
	for _, cmd := range append(leafCommands(root.New()), root.New()) {
		lines := examples(cmd)
		if len(lines) == 0 {
			t.Errorf("%s has no example", cmd.Name())
		}
		for _, line := range lines {
			t.Run(line, func(t *testing.T) {
				allowed := []int{0, exit.CodeNegative, exit.CodeNoCapacity}
				if !readsFiles.MatchString(line) || cmd.Name() == "why" || cmd.Name() == "impact" || cmd.Name() == "preview" && !strings.Contains(line, "--snapshot") {
					allowed = append(allowed, exit.CodeUnavailable) // no cluster is configured
				}
				if code, out := try(t, bin, copyOf(t, "testdata/examples"), line); !slices.Contains(allowed, code) {
					t.Errorf("exit code %d, want one of %v\n%s", code, allowed, out)
				}
			})
		}
	}
}

func TestMain_PrintsOnlyTheError(t *testing.T) {
	if server := os.Getenv("AFFINITYCLASS_TEST_SERVER"); server != "" { // in the child process
		os.Args = []string{"affinityctl", "lineage", "pod/a", "--kubeconfig", os.DevNull, "--server", server}
		os.Exit(root.Main())
	}
	stopped := clitest.Serve(t, clitest.ShopSnapshot)
	stopped.Close()
	program := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	program.Env = append(os.Environ(), "AFFINITYCLASS_TEST_SERVER="+stopped.URL, "HOME="+t.TempDir())
	if output, _ := program.CombinedOutput(); !bytes.HasPrefix(output, []byte("error: ")) {
		t.Errorf("%s", output)
	}
}

func TestMain_OneInterruptStopsReading(t *testing.T) {
	if os.Getenv("AFFINITYCLASS_TEST_READS") != "" { // in the child process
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
		_, err = in.Write(make([]byte, 1<<20)) // exceeds the pipe buffer, so the child is reading when this returns
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := program.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	if err := program.Wait(); program.ProcessState.ExitCode() != 128+int(syscall.SIGINT) {
		t.Errorf("the command ended with %v", err)
	}
}

func TestProgram_PrintsWarningOfHelmOnce(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	chart := fstest.MapFS{
		"Chart.yaml":         {Data: []byte("{apiVersion: v2, name: app, version: 1.0.0}")},
		"values.yaml":        {Data: []byte("image: text")},
		"templates/pod.yaml": {Data: []byte("# {{ .Release.IsUpgrade }}\n{apiVersion: v1, kind: Pod, metadata: {name: app}, spec: {containers: [{name: a, image: a}]}}")},
	}
	if err := os.CopyFS(dir, chart); err != nil {
		t.Fatal(err)
	}

	classes := clitest.WriteFile(t, clitest.Class("dc1", "nodeSelector: {zone: dc1}"))

	var stderr bytes.Buffer
	check := exec.CommandContext(t.Context(), filepath.Join(program(t), "affinityctl"), "check", "--chart", dir, "--set", "image.tag=v1", "--classes", classes, "--class", "dc1", "--inject")
	check.Stderr = &stderr
	if err := check.Run(); err != nil || !regexp.MustCompile(`^warning: [^\n:]*app.image[^\n]*\n$`).Match(stderr.Bytes()) {
		t.Errorf("got the error %v, want one warning without a time stamp:\n%s", err, &stderr)
	}
}
