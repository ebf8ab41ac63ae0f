package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/integration/delivery/charts"
)

// When the asDemo variable is set, the test binary runs the demo's main function. The tests need
// a separate process, because the control plane must outlive it.
const asDemo = "AFFINITYCLASS_AS_DEMO"

func TestMain(m *testing.M) {
	if os.Getenv(asDemo) != "" {
		main()
		return
	}
	os.Exit(m.Run())
}

// demoCommand returns a command that runs the demo in a separate process.
func demoCommand(t *testing.T, dir string, args ...string) *exec.Cmd {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	demo := exec.CommandContext(t.Context(), self, append([]string{"-dir", dir}, args...)...)
	demo.Env = append(os.Environ(), asDemo+"=1")
	return demo
}

func TestDown_WorksOutsideTheCheckout(t *testing.T) {
	t.Chdir(t.TempDir())
	var out strings.Builder
	if err := run(t.Context(), []string{"-dir", t.TempDir() + "/demo", "down"}, &out); err != nil || !strings.Contains(out.String(), "No demo is running") {
		t.Errorf("down: %v\n%s", err, &out)
	}
}

func runToEnd(demo *exec.Cmd) (string, error) {
	out, err := demo.CombinedOutput()
	return string(out), err
}

// The default tour must stay short, and leave a cluster on which the README's suggestions work.
func TestDemo_ShortTour(t *testing.T) {
	controlplane.Require(t)
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "plane")
	t.Cleanup(func() {
		if err := controlplane.Stop(dir); err != nil {
			t.Error(err)
		}
	})
	out, err := runToEnd(demoCommand(t, dir, "up"))
	if err != nil {
		t.Fatalf("up: %v\n%s", err, out)
	}
	t.Log(out)
	const maxLines = 150
	if lines := strings.Count(out, "\n"); lines > maxLines || !strings.Contains(out, "== 7 of 7.") {
		t.Errorf("got %d lines, want seven steps in at most %d", lines, maxLines)
	}
	if !strings.Contains(out, "Using Kubernetes v1.") || strings.Contains(out, charts.ReleaseController) {
		t.Error("the tour must name its Kubernetes, and run without helm-controller")
	}

	d, err := newDemo(dir, t.Output())
	if err != nil {
		t.Fatal(err)
	}
	readme, err := os.ReadFile(filepath.Join(d.root, "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(strings.Join(strings.Fields(string(readme)), " "), forgottenClass) {
		t.Error("the README does not quote the denial that the tour shows")
	}
	_, section, _ := strings.Cut(string(readme), "\n## The demo")
	section, _, _ = strings.Cut(section, "\n## ")
	var suggested []action
	for _, command := range regexp.MustCompile(`(?m)^affinityctl .*`).FindAllString(section, -1) {
		suggested = append(suggested, observe("", command))
	}
	if len(suggested) == 0 {
		t.Fatal("the README suggests no command for the demo cluster")
	}
	suggested = append(suggested, observe("The tour leaves no release waiting for Flux.", "affinityctl adopt tenant-acme"))
	if !strings.Contains(out, moveRelease) {
		t.Error("the tour does not say how to roll out an edited release")
	}
	edit := []action{
		change("", fmt.Sprintf("set -e; cd %q\n%s", d.root, moveRelease), shows("deployment.apps/site configured")),
		observe("", "kubectl get pods -n tenant-acme -l app=site -o wide", rows(1, "Running", "dc2-a")),
		observe("", "affinityctl status", shows("No problems found"), lacks("in progress")),
	}
	if err := d.play(t.Context(), []step{{"the README's suggestions", suggested}, {"an edited release", edit}}); err != nil {
		t.Error(err)
	}
}

func TestShortTour_StartsWithDatabaseGuide(t *testing.T) {
	guide, err := os.ReadFile("../../../docs/guides/classes.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"classes.yaml", "database.yaml"} {
		manifest, err := os.ReadFile(filepath.Join("manifests", name))
		if err != nil {
			t.Fatal(err)
		}
		// The tour puts a default class before the class of the guide.
		documents := strings.Split(string(manifest), "---\n")
		if !strings.Contains(string(guide), "\n"+documents[len(documents)-1]+"```") {
			t.Errorf("manifests/%s differs from the file in the guide", name)
		}
	}
}

// The values exclude a namespace and govern no other, so they must replace the profile.
func TestDemo_NoTourWithValues(t *testing.T) {
	controlplane.Require(t)
	draws.SkipUnlessLong(t, "starts a control plane to test only the demo")
	dir := filepath.Join(t.TempDir(), "plane")
	t.Cleanup(func() { _ = controlplane.Stop(dir) }) // It fails if the demo did not start.
	values := filepath.Join(t.TempDir(), "values.yaml")
	if err := os.WriteFile(values, []byte("excludedNamespaces: [left-alone]"), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := runToEnd(demoCommand(t, dir, "-tour", "none", "-values", values, "up")); err != nil {
		t.Fatalf("up: %v\n%s", err, out)
	}

	d, err := newDemo(dir, t.Output())
	if err != nil {
		t.Fatal(err)
	}
	checks := []action{
		observe("", "kubectl get nodes", rows(6, "Ready")),
		observe("", "kubectl get affinityclasses,deployments,pods -A", shows("No resources found")),
		observe("", "kubectl get configmap affinity-webhook-settings -n kube-public -o yaml", shows("left-alone"), lacks("reservedNodes")),
	}
	if err := d.play(t.Context(), []step{{"the cluster", checks}}); err != nil {
		t.Error(err)
	}
}

func TestChooseTour_RejectsBadInput(t *testing.T) {
	if _, err := chooseTour("medium", ""); err == nil || !strings.Contains(err.Error(), `unknown tour "medium"`) {
		t.Errorf("an unknown tour: got %v", err)
	}
	missing := filepath.Join(t.TempDir(), "missing.yaml")
	if _, err := chooseTour("none", missing); err == nil || !strings.Contains(err.Error(), missing) {
		t.Errorf("a missing file: got %v", err)
	}
}

func TestDemo_LongTourUpAndDown(t *testing.T) {
	controlplane.Require(t)
	draws.SkipUnlessLong(t, "runs the long tour")
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "plane")
	t.Cleanup(func() { _ = controlplane.Stop(dir) }) // Only a failed test leaves something to stop.
	out, err := runToEnd(demoCommand(t, dir, "-tour", "long", "up"))
	if err != nil {
		t.Fatalf("up: %v\n%s", err, out)
	}
	last := fmt.Sprintf("== %d of %[1]d.", len(longTour().steps))
	for _, part := range []string{last, needsZone, noClass, "(Conflict)", dc3NotAllowed, outsideAllowed, "The demo is complete", "export KUBECONFIG=" + dir, "-dir " + dir + " down"} {
		if !strings.Contains(out, part) {
			t.Errorf("the output of up lacks %q:\n%s", part, out)
		}
	}
	if strings.Contains(out, "\x1b") {
		t.Error("the output has colour codes although it is not a terminal")
	}
	checkStillRunning(t, dir)
	if out, err = runToEnd(demoCommand(t, dir, "up")); err != nil || !strings.Contains(out, "A demo is already running") || !strings.Contains(out, "export KUBECONFIG="+dir) {
		t.Errorf("a second up: %v\n%s", err, out)
	}
	if out, err = runToEnd(demoCommand(t, dir, "down")); err != nil || !strings.Contains(out, "Stopped the demo") {
		t.Errorf("down: %v\n%s", err, out)
	}
	if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("down leaves %s: %v", dir, err)
	}
	if out, err = runToEnd(demoCommand(t, dir, "down")); err != nil || !strings.Contains(out, "No demo is running") {
		t.Errorf("a second down: %v\n%s", err, out)
	}
}

// checkStillRunning checks that the webhook still denies Pods after the demo process has exited,
// and runs the commands that the demo suggests.
func checkStillRunning(t *testing.T, dir string) {
	t.Helper()
	d, err := newDemo(dir, t.Output())
	if err != nil {
		t.Fatal(err)
	}
	steps := []step{{"after the demo has ended", []action{
		observe("helm-controller has installed the releases with a correct chart",
			"kubectl get helmreleases web db -n shop", rows(2, "True", "succeeded for release shop/")),
		change("a Pod of the release without a node selector is denied",
			`kubectl run probe -n shop --image=none --dry-run=server -l helm.toolkit.fluxcd.io/name=web`,
			shows("(Forbidden)", needsZone)).exits(1),
		change("the denied application switches to a correct chart",
			`kubectl patch helmrelease proxy -n shop --type merge -p '{"spec":{"chart":{"spec":{"chart":"web"}}}}'`, shows("patched")),
		observe("its Pods start", "kubectl get pods -n shop -l app=proxy -L apps.cozystack.io/affinity-class", rows(3, "Running", " dc1")),
		change("a delivered selector cannot be changed",
			`kubectl patch affinityclass dc1 --type merge -p '{"spec":{"nodeSelector":{"topology.kubernetes.io/zone":"dc2"}}}'`,
			shows("HelmReleases hold a copy")).exits(1),
		change("a chart is checked against a class without a cluster",
			"helm template web ../../../../charts/examples/web -f values/dc1.yaml | affinityctl check -f - --classes class-dc2.yaml --class dc2",
			shows("Denied", `conflicts with class "dc2"`)).exits(1),
	}}}
	if err := d.play(t.Context(), steps); err != nil {
		t.Error(err)
	}
}

// An interrupted start reports the interrupt, not the errors that it causes, and cleans up.
func TestDemo_InterruptedStart(t *testing.T) {
	controlplane.Require(t)
	draws.SkipUnlessLong(t, "starts two control planes to test only the demo")
	dir := filepath.Join(t.TempDir(), "plane")
	t.Cleanup(func() { _ = controlplane.Stop(dir) }) // Only a failed test leaves something to stop.
	for _, moment := range []string{"etcd is ready", "affinity-webhook is ready"} {
		t.Run("when "+moment, func(t *testing.T) {
			out := interruptAt(t, dir, moment)
			for _, failure := range []string{"start the control plane", "install the affinity webhook", "before it was ready", "deadline"} {
				if strings.Contains(out, failure) {
					t.Errorf("the output reports the failure %q:\n%s", failure, out)
				}
			}
			if !strings.Contains(out, "interrupted") {
				t.Errorf("the output does not mention the interrupt:\n%s", out)
			}
			if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
				t.Errorf("%s is left: %v", dir, err)
			}
		})
	}
}

// interruptAt starts a demo, sends SIGINT when it prints moment, and returns its output.
func interruptAt(t *testing.T, dir, moment string) string {
	t.Helper()
	demo := demoCommand(t, dir, "up")
	pipe, err := demo.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	demo.Stderr = demo.Stdout
	if err := demo.Start(); err != nil {
		t.Fatal(err)
	}
	var said strings.Builder
	for lines := bufio.NewScanner(pipe); lines.Scan(); {
		fmt.Fprintln(&said, lines.Text())
		if strings.Contains(lines.Text(), moment) {
			if err := demo.Process.Signal(os.Interrupt); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := demo.Wait(); err == nil {
		t.Errorf("the interrupted demo exited with status 0:\n%s", said.String())
	}
	return said.String()
}

func TestPlay_FailsOnUnexpectedResult(t *testing.T) {
	tests := []struct {
		name string
		act  action
		want string // part of the error; empty if there should be none
	}{
		{"expected output", change("", "echo one two-77 three", shows("one", "three")), ""},
		{"unexpected exit code", change("", "exit 3"), "exited with status 3, want 0"},
		{"expected exit code", change("", "exit 3").exits(3), ""},
		{"missing text", change("", "echo one", shows("two")), `"two" is missing`},
		{"missing row", change("", "printf 'HEAD\na\n'", rows(2, "a")), "1 rows, want 2"},
		{"wrong row", change("", "printf 'HEAD\na\nb\n'", rows(2, "a")), `row "b"`},
		{"empty output", change("", "true", rows(1, "a")), "0 rows, want 1"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			var shown bytes.Buffer
			d, err := newDemo(t.TempDir(), &shown)
			if err != nil {
				t.Fatal(err)
			}
			err = d.play(t.Context(), []step{{"scene", []action{tt.act}}})
			if (err == nil) != (tt.want == "") || (err != nil && !strings.Contains(err.Error(), tt.want)) {
				t.Errorf("got %v, want %q", err, tt.want)
			}
			if !strings.Contains(shown.String(), "$ "+tt.act.command+"\n") {
				t.Errorf("the command is not shown: %s", shown.String())
			}
		})
	}
}

func TestTours_FitEightyColumns(t *testing.T) {
	for _, step := range append(shortTour().steps, longTour().steps...) {
		for _, act := range step.actions {
			for line := range strings.Lines("$ " + act.command) {
				if len(strings.TrimRight(line, "\n")) > 80 {
					t.Errorf("%d columns: %s", len(line), line)
				}
			}
			for _, line := range wrap(act.narration, width) {
				if len(line) > width {
					t.Errorf("%d columns: %s", len(line), line)
				}
			}
		}
	}
}
