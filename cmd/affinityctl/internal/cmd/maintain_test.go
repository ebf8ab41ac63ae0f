package cmd_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
)

func TestMaintain_Golden(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name string
		args []string
		code int
		file string
	}{
		{"text", []string{"-l", "rack=r1", "-f", clitest.RackSnapshot}, 0, "maintain.txt"},
		{"JSON", []string{"-l", "rack=r1", "-f", clitest.RackSnapshot, "-o", "json"}, 0, "maintain.json"},
		{"script", []string{"-l", "rack=r1", "-f", clitest.RackSnapshot, "-o", "script", "--parallel", "2", "--image", "example.com/pause:3", "-n", "surge"}, 0, "maintain.sh"},
		{"require-absorb with a certain plan", []string{"n1", "n2", "-f", clitest.RackSnapshot, "--require-absorb"}, 0, "maintain-sure.txt"},
		{"require-absorb with a blocked plan", []string{"n1", "n3", "-f", clitest.DrainSnapshot, "--require-absorb"}, 1, "maintain-stops.txt"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, "", append([]string{"maintain"}, tt.args...)...)
			if code != tt.code || errs != "" {
				t.Errorf("exit code %d, want %d; stderr %q", code, tt.code, errs)
			}
			clitest.Golden(t, tt.file, out)
		})
	}
}

func TestMaintain_InvalidUsage(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ name, args, want string }{
		{"no node", "", "specify the nodes by name, with --class or with --selector"},
		{"names and a selector", "n1 -l rack=r1", "specify the nodes in only one way: by name, with --class or with --selector"},
		{"misspelled node", "n1 n44", `node "n44" not found; did you mean "n4"?`},
		{"invalid selector", "-l rack=(", "--selector: "},
		{"selector matches nothing", "-l rack=r9", `--selector: no node matches "rack=r9"`},
		{"classes that were not read", "--class dc1", "affinityclasses: not in the files"},
		{"parallel 0", "n1 --parallel 0", "--parallel 0: must be at least 1"},
		{"a script without an image", "n1 -o script", "--image is required"},
		{"resume without cordoned nodes", "n1 n2 --resume", "--resume: none of the nodes is cordoned, so the plan is either finished or not started; omit --resume to start it"},
		{"resume with rolling", "n1 --resume --rolling", "--resume cannot be used with --rolling"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, "", append([]string{"maintain", "-f", clitest.RackSnapshot}, strings.Fields(tt.args)...)...)
			if code != exit.CodeUsage || out != "" || !strings.Contains(errs, tt.want) {
				t.Errorf("exit code %d, said %q, stderr %q, want %q", code, out, errs, tt.want)
			}
		})
	}
}

// Maintaining every node of a class needs --rolling, and some Pods then move twice.
func TestMaintain_WholeClass(t *testing.T) {
	t.Parallel()
	text := editedSnapshot(t, "nodeName: n1\n", "nodeName: n1\n      nodeSelector: {rack: r1}\n", "nodeName: n2\n", "nodeName: n2\n      nodeSelector: {rack: r1}\n", "nodeName: n3\n", "nodeName: n3\n      nodeSelector: {rack: r1}\n") +
		"---\napiVersion: cozystack.io/v1alpha1\nkind: AffinityClass\nmetadata: {name: first}\nspec: {nodeSelector: {rack: r1}}\n"
	_, out, errs := clitest.Invoke(t, text, "maintain", "--class", "first", "-f", "-")
	const want = `The maintenance of 3 nodes is blocked only because it cordons them all at once: Pod shop/mq-0 fits on no other node.

Pod shop/mq-0: no other node fits
  other nodes that suit it are cordoned for this maintenance
  2 node(s): nodeSelector rack=r1 not satisfied
  fix: let the waiting nodes take Pods with --rolling
`
	if !strings.HasPrefix(out, want) {
		t.Errorf("no %q in\n%s%s", want, out, errs)
	}
	const notes = `any(.notes[]; contains("includes every node of AffinityClass first")) and any(.notes[]; contains("would fit with --rolling"))`
	clitest.ExpectJSON(t, text, 1, notes, "maintain", "--class", "first", "-f", "-")
	const everyPodMoves = `.cost | .moves == 5 and .twice == 1 and .unplaced == 0`
	clitest.ExpectJSON(t, text, 1, everyPodMoves, "maintain", "--class", "first", "--rolling", "-f", "-")
	if code, _, errs := clitest.Invoke(t, text, "maintain", "--class", "frst", "-f", "-"); code != exit.CodeUsage || !strings.Contains(errs, `--class "frst": AffinityClass not found; did you mean "first"?`) {
		t.Errorf("exit code %d: %s", code, errs)
	}
}

func TestMaintain_WholeClassWhosePodsFit(t *testing.T) {
	t.Parallel()
	racks, err := os.ReadFile(clitest.RackSnapshot)
	if err != nil {
		t.Fatal(err)
	}
	text := string(racks) +
		"---\napiVersion: cozystack.io/v1alpha1\nkind: AffinityClass\nmetadata: {name: first}\nspec: {nodeSelector: {rack: r1}}\n"
	for _, flags := range []string{"", "-o json", "--rolling -o json"} {
		code, out, errs := clitest.Invoke(t, text, append([]string{"maintain", "--class", "first", "-f", "-", "--require-absorb=false"}, strings.Fields(flags)...)...)
		if code != 0 || strings.Contains(out, "every node of AffinityClass") {
			t.Errorf("%q: exit code %d, want 0 and no note about the class:\n%s%s", flags, code, out, errs)
		}
	}
}

// editedSnapshot returns the rack snapshot with the given old and new pairs replaced.
func editedSnapshot(t *testing.T, pairs ...string) string {
	t.Helper()
	text, err := os.ReadFile(clitest.RackSnapshot)
	if err != nil {
		t.Fatal(err)
	}
	changed := strings.NewReplacer(pairs...).Replace(string(text))
	if changed == string(text) {
		t.Fatalf("%s has none of %q", clitest.RackSnapshot, pairs)
	}
	return changed
}

// With --resume, uncordoned nodes count as done and accept the Pods of the others.
func TestMaintain_Resume(t *testing.T) {
	t.Parallel()
	begun := editedSnapshot(t, "labels: {kubernetes.io/hostname: n2, rack: r1}}", "labels: {kubernetes.io/hostname: n2, rack: r1}}\n    spec: {unschedulable: true}")
	code, out, errs := clitest.Invoke(t, begun, "maintain", "-l", "rack=r1", "--resume", "-f", "-")
	if code != 0 || errs != "" || !strings.Contains(out, "The maintenance of 1 node can go ahead, 1 at a time.\nAlready done: n1, n3.\n") || strings.Contains(out, "   cordon") {
		t.Errorf("exit code %d, stderr %q:\n%s", code, errs, out)
	}
}

// A kind that the user may not list is reported in a note, with the consequence.
func TestMaintain_ForbiddenKinds(t *testing.T) {
	t.Parallel()
	cluster := clitest.Serve(t, clitest.RackSnapshot)
	cluster.Forbid("poddisruptionbudgets")
	config := cluster.Kubeconfig(t, "")
	code, out, errs := clitest.Invoke(t, "", "maintain", "n1", "n2", "--kubeconfig", config, "--require-absorb")
	if code != exit.CodeNegative || errs != "" || !strings.Contains(out, "poddisruptionbudgets were not read: one could still block a drain (") {
		t.Errorf("exit code %d, stderr %q:\n%s", code, errs, out)
	}
	if code, out, _ := clitest.Invoke(t, "", "maintain", "n1", "--kubeconfig", config, "-o", "script", "--image", "pause"); code != exit.CodeNegative || !strings.Contains(out, "\nkubectl --kubeconfig="+config+" --context=") {
		t.Errorf("exit code %d, the script does not select the cluster:\n%s", code, out)
	}
	cluster.Forbid("pods")
	if code, _, errs := clitest.Invoke(t, "", "maintain", "n1", "--kubeconfig", config); code != exit.CodeUnavailable || !strings.Contains(errs, "pods") {
		t.Errorf("exit code %d, stderr %q", code, errs)
	}
}

func TestMaintain_PendingPods(t *testing.T) {
	t.Parallel()
	const want = `any(.notes[]; startswith("1 Pod without a node may use free capacity first"))`
	if errs := clitest.ExpectJSON(t, editedSnapshot(t, "      nodeName: n5\n", ""), 0, want, "maintain", "n1", "-f", "-"); errs != "" {
		t.Errorf("stderr: %s", errs)
	}
}

func TestMaintain_SnapshotWithoutBudgets(t *testing.T) {
	t.Parallel()
	text := editedSnapshot(t, "PodDisruptionBudget", "LimitRange", "policy/v1", "v1")
	code, out, _ := clitest.Invoke(t, text, "maintain", "n1", "n2", "-f", "-", "--require-absorb")
	if code != exit.CodeNegative || !strings.Contains(out, "poddisruptionbudgets were not read: one could still block a drain") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
}

// Object names in a snapshot must not be able to inject commands into the script.
func TestMaintain_ScriptQuotesNames(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"n1; reboot", "$(reboot)", "`reboot`", "n'1; reboot '", `n\"1`, `--all\nreboot`, "a b*"} {
		text := editedSnapshot(t, "n1", `"`+name+`"`, "mq-0", `"`+name+`"`)
		code, script, errs := clitest.Invoke(t, text, "maintain", "-l", "rack=r1", "-f", "-", "-o", "script", "--image", "x'; reboot '")
		if code != 0 {
			t.Fatalf("%q: exit code %d: %s", name, code, errs)
		}
		if said, err := runScript(t, script); err != nil || strings.Contains(said, "reboot is called") || strings.Count(said, "uncordon is called") != 3 {
			t.Errorf("name %q: error %v, output:\n%s\nscript:\n%s", name, err, said, script)
		}
	}
}

// The stub of kubectl always prints something, as the real one does for a taint that is still there.
func TestMaintain_ScriptStopsIfTaintStays(t *testing.T) {
	t.Parallel()
	const snapshot = "internal/cases/testdata/maintain/taint-stays/cluster.yaml"
	_, script, _ := clitest.Invoke(t, "", "maintain", "-l", "pool=batch", "--maintenance-taint", "lifecycle", "-f", snapshot, "-o", "script", "--image", "pause")

	said, err := runScript(t, script)
	if err == nil || !strings.Contains(said, "STOP: the taint lifecycle is still on batch-2") || strings.Count(said, "drain is called") != 1 {
		t.Errorf("error %v, output:\n%s\nscript:\n%s", err, said, script)
	}
}

// A rolling plan refuses --resume, so the script names the nodes for the next plan.
func TestMaintain_ScriptNamesRemainingNodes(t *testing.T) {
	t.Parallel()
	flags := []string{"--rolling", "--require-absorb=false", "-f", "internal/cases/testdata/maintain/rolling-plan-uncertain/cluster.yaml", "-o", "script", "--image", "pause"}
	_, script, _ := clitest.Invoke(t, "", append([]string{"maintain", "-l", "pool=general"}, flags...)...)
	maintainedBy := func(script string) (nodes []string) {
		for line := range strings.Lines(script) {
			if node, isStep := strings.CutPrefix(strings.TrimSpace(line), "$MAINTAIN "); isStep {
				nodes = append(nodes, node)
			}
		}
		slices.Sort(nodes)
		return nodes
	}

	stops := regexp.MustCompile(`name only the remaining nodes: ([^']+)'`).FindAllStringSubmatchIndex(script, -1)
	if len(stops) < 2 || strings.Contains(script, "--resume") {
		t.Fatalf("want several checks that name the remaining nodes:\n%s", script)
	}
	for _, stop := range stops {
		named := strings.Fields(script[stop[2]:stop[3]])
		code, next, errs := clitest.Invoke(t, "", slices.Concat([]string{"maintain"}, named, flags)...)
		if want := maintainedBy(script[stop[0]:]); code != 0 || !slices.Equal(maintainedBy(next), want) {
			t.Errorf("the plan for %v has exit code %d, and must maintain %v:\n%s%s", named, code, want, next, errs)
		}
	}
}

// runScript runs a script with stub commands that print their name, and returns the output.
func runScript(t *testing.T, script string) (string, error) {
	t.Helper()
	bin := t.TempDir()
	for name, text := range map[string]string{"kubectl": "echo $1 is called", "reboot": "echo reboot is called", "upkeep": ":"} {
		if err := os.WriteFile(filepath.Join(bin, name), []byte("#!/bin/sh\n"+text+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	command := exec.CommandContext(t.Context(), "/bin/sh", "-c", script)
	command.Env = []string{"PATH=" + bin, "MAINTAIN=upkeep"}
	out, err := command.CombinedOutput()
	return string(out), err
}

// A shell at the end of a pipe does not wait for the exit code.
func TestMaintain_ScriptOfBlockedPlanFails(t *testing.T) {
	t.Parallel()
	code, out, errs := clitest.Invoke(t, "", "maintain", "n1", "n3", "-f", clitest.DrainSnapshot, "-o", "script", "--image", "pause")
	if code != 1 || !strings.Contains(out, "set FORCE=1") || !strings.Contains(errs, "use -o text for details") {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
}

// A script is usually redirected to a file, where nobody sees its comments.
func TestMaintain_ScriptOfBlockedPlanWarns(t *testing.T) {
	t.Parallel()
	code, out, errs := clitest.Invoke(t, "", "maintain", "n1", "n3", "-f", clitest.DrainSnapshot, "--require-absorb=false", "-o", "script", "--image", "pause")
	if code != 0 || !strings.Contains(out, "# BLOCKED") || !strings.Contains(errs, "warning: the plan is blocked or uncertain") {
		t.Errorf("exit code %d, stderr %q:\n%s", code, errs, out)
	}
}
