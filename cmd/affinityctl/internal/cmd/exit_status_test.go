package cmd_test

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

// failingLine matches the first line of a report that says no, or does not know.
var failingLine = regexp.MustCompile(`(?i)fails|is blocked|uncertain|could not|cannot|may not|not ready|stays on|can run only|incomplete`)

// Each command that predicts an action gets input that passes, input that fails, and input that it cannot decide.
func TestPredictions_FirstLineGivesExitStatus(t *testing.T) {
	t.Parallel()
	file := func(documents ...string) string {
		return clitest.WriteFile(t, "---\n"+strings.Join(documents, "\n---\n"))
	}
	pools := func(objects ...string) string {
		return " --snapshot " + clitest.WriteFile(t, poolCase{objects: objects}.world())
	}
	pod := func(cpu, spec string) string {
		return clitest.Object("v1", "Pod", "new", "", "spec: {containers: [{name: a, resources: {requests: {cpu: '"+cpu+"'}}}], "+spec+"}")
	}
	db, move := settledSet("db", "3", "", "old-a"), " -f "+file(zonalClass("old", "new", ""))
	growingMove := " -f " + file(zonalClass("old", "new", "scalesFromZero: true"))
	target, batch := zonalNode("new", "a", ""), settledSet("batch", "2", "", "new-a")

	adopt := func(flags string, other team) string {
		cluster := servePools(t, team{"shop", "", "new", "old", 1, 6}.manifests(), other.manifests())
		return "adopt shop --inject " + flags + " --kubeconfig " + cluster.Kubeconfig(t, "")
	}
	classes := " --classes " + file(clitest.Class("dc1", inDC1)) + " -f "
	named := func(spec string) string {
		return clitest.Object("v1", "Pod", "web", "annotations: {affinity.cozystack.io/class: dc1}", "spec: {containers: [{name: a}], "+spec+"}")
	}
	release := clitest.Object("helm.toolkit.fluxcd.io/v2", "HelmRelease", "app", "", "spec: {chart: {spec: {chart: app, sourceRef: {kind: HelmRepository, name: charts}}}}")
	dependents := " -n shop --snapshot " + clitest.DependentsSnapshot
	invalid := pod("-1", "nodeName: node-a")

	type run struct {
		args, firstLine string
		code            int
	}
	runs := []run{
		{"impact" + move + pools(db, target), "passes with warnings: 1 workload must restart to move.", 0},
		{"impact" + move + pools(db, target, batch), "fails the check", 1},
		{"impact" + growingMove + pools(db, target, batch), "1 workload may lack room", 1},

		{"preview -f " + file(pod("1", "")) + pools(db), "can be scheduled", 0},
		{"preview -f " + file(pod("2", "")) + pools(db), "cannot be scheduled", 3},
		{"preview -f " + file(pod("1", "schedulerName: other")) + pools(db), "may not fit", 1},

		{"check" + classes + file(named(inDC1)), "passes", 0},
		{"check" + classes + file(named(inDC2)), "would be denied", 1},
		{"check" + classes + file(named(inDC1), release), "1 object could not be checked", 1},

		{adopt("", team{"other", clitest.Injecting, "new", "old", 1, 4}), "is in mode standard, with injection, and ready for mode deny.", 0},
		{adopt("", team{"other", clitest.Injecting, "new", "old", 1, 6}), "and not ready", 1},
		{adopt("", team{"other", clitest.Injecting, "old", "new", 1, 6}), "1 workload may lack room", 1},
		{adopt("--force", team{"other", clitest.Injecting, "old", "new", 1, 6}), "and ready for", 0},

		{"depends pod/db-0" + dependents, "Every dependent Pod", 0},
		{"depends deployment/cache" + dependents, "1 dependent Pod could not be scheduled again", 1},
		{"depends pod/web-0" + dependents + " --snapshot " + file(invalid), "were not evaluated", 1},
	}
	for _, command := range []string{"drain n1 --snapshot ", "maintain n1 --snapshot "} {
		bare := clitest.Object("v1", "Pod", "bare", "", "spec: {nodeName: n1, containers: [{name: a}]}")
		runs = append(runs,
			run{command + file(twoNodes(replica("web", "n1", 3, 0))), "can go ahead", 0},
			run{command + file(twoNodes(replica("web", "n1", 3, 0), replica("db", "n2", 3, 0))), "is blocked", 1},
			run{command + file(twoNodes(replica("web", "n1", 3, 0), replica("spare", "n2", 3, -1))), "is uncertain: Pod shop/web would preempt other Pods", 1},
			run{command + file(twoNodes(bare)), "is blocked: Pod shop/bare has no controller", 1},
		)
	}

	for _, tt := range runs {
		code, out, errs := clitest.Invoke(t, "", strings.Fields(tt.args)...)
		firstLine, _, _ := strings.Cut(out, "\n")
		if code != tt.code || !strings.Contains(firstLine, tt.firstLine) || failingLine.MatchString(firstLine) != (code != 0) {
			t.Errorf("%s: exit status %d, want %d and %q in the first line:\n%s%s", tt.args, code, tt.code, tt.firstLine, out, errs)
		}
	}
}

// twoNodes returns a snapshot with the objects, and the nodes n1 and n2 of 4 CPUs each.
func twoNodes(objects ...string) string {
	for _, name := range []string{"n1", "n2"} {
		const node = "{apiVersion: v1, kind: Node, metadata: {name: %s, labels: {kubernetes.io/hostname: %[1]s}}, status: {allocatable: {cpu: '4', pods: '9'}}}"
		objects = append(objects, fmt.Sprintf(node, name))
	}
	budget := clitest.Object("policy/v1", "PodDisruptionBudget", "other", "", "spec: {selector: {matchLabels: {app: other}}}")
	return strings.Join(append(objects, budget), "\n---\n")
}

// replica returns a running Pod whose controller is not in the snapshot, so that its replacement is a copy of it.
func replica(name, node string, cpus, priority int) string {
	spec := fmt.Sprintf("spec: {nodeName: %s, priority: %d, containers: [{name: a, resources: {requests: {cpu: '%d'}}}]}", node, priority, cpus)
	return clitest.Object("v1", "Pod", name, clitest.OwnedBy("apps/v1", "ReplicaSet", name), spec)
}

func TestDrainAndMaintain_Options(t *testing.T) {
	t.Parallel()
	full := twoNodes(replica("web", "n1", 3, 0), replica("db", "n2", 3, 0))
	spare := twoNodes(replica("web", "n1", 3, 0), replica("spare", "n2", 3, -1))
	third := "{apiVersion: v1, kind: Node, metadata: {name: n3}, status: {allocatable: {cpu: '4', pods: '9'}}}"

	for _, tt := range []struct {
		snapshot, args string
		code           int
		want, absent   string
	}{
		{full, "drain n1 --require-absorb=false", 0, "is blocked", "preempt"},
		{full, "maintain n1 --require-absorb=false", 0, "is blocked", "preempt"},
		{full, "maintain n1 --require-absorb=false -o script --image pause", 0, "set FORCE=1", "error:"},
		{spare, "drain n1 -o json", 1, `"shop/spare"`, "Nowhere"},
		{spare, "maintain n1 -o json", 1, "it would preempt shop/spare", "Nowhere"},

		// With n3 in the plan, web has to preempt, unless n3 stays open.
		{third + "\n---\n" + spare, "maintain n1 n3 --parallel 2", 1, "would preempt", "--rolling"},
		{third + "\n---\n" + spare, "maintain n1 n3 --rolling", 0, "can go ahead", "preempt other"},

		{full, "maintain n1 n2 --rolling", 1, "cannot take it either: cpu requests 3, only 1 free", "are cordoned"},
		{full, "maintain n1 n2 --rolling --parallel 2", 1, "are cordoned for this maintenance", "either"},

		{full, "drain n1 --maintenance-taint key=value:NoSchedule", 2, "give only the key", "blocked"},
		{full, "maintain n1 --maintenance-taint key:NoSchedule", 2, "give only the key", "blocked"},
		{full, "maintain n1 --maintenance-taint typo", 2, "no node has a taint with this key", "blocked"},
	} {
		code, out, errs := clitest.Invoke(t, "---\n"+tt.snapshot, append(strings.Fields(tt.args), "--snapshot", "-")...)
		if code != tt.code || !strings.Contains(out+errs, tt.want) || strings.Contains(out+errs, tt.absent) {
			t.Errorf("%s: exit status %d, want %d, with %q and without %q:\n%s%s", tt.args, code, tt.code, tt.want, tt.absent, out, errs)
		}
	}
}

func TestMaintain_ScriptOfBlockedPlanNeedsForce(t *testing.T) {
	t.Parallel()
	full := "---\n" + twoNodes(replica("web", "n1", 3, 0), replica("db", "n2", 3, 0))
	_, script, _ := clitest.Invoke(t, full, "maintain", "n1", "--snapshot", "-", "-o", "script", "--image", "pause")

	for force, runs := range map[string]bool{"": false, "0": false, "1": true} {
		shell := exec.CommandContext(t.Context(), "sh")
		shell.Stdin = strings.NewReader("kubectl() { echo kubectl \"$@\"; }\n" + script)
		shell.Env = []string{"PATH=" + os.Getenv("PATH"), "MAINTAIN=true", "FORCE=" + force}
		out, err := shell.CombinedOutput()
		if (err == nil) != runs || strings.Contains(string(out), "kubectl") != runs {
			t.Errorf("FORCE=%s: error %v, want to run=%t:\n%s", force, err, runs, out)
		}
	}
}
