package surge_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// maintenanceScript is a fake maintenance command. It logs the node and the Pods that are still on
// it.
const maintenanceScript = `#!/bin/sh -e
echo "$1: $(kubectl get pods --all-namespaces --field-selector "spec.nodeName=$1" --output name)" >>"$LOG"
`

// A shell runs the script that affinityctl prints. Each node must be empty during its maintenance.
// Afterwards all nodes must be uncordoned and all Pods scheduled.
func TestMaintenanceScript_RunsInShell(t *testing.T) {
	names := []string{"rack-1", "rack-2", "rack-3", "rack-4"}
	for _, name := range names {
		addNodes(t, inPool(name, "script"))
		ready(t, name)
	}
	for _, app := range []string{"web", "queue"} {
		create(t, service(app, "script", "500m", 4))
		t.Cleanup(func() { remove(t, app) })
	}
	awaitScheduling(t)
	plan := program(t, "affinityctl", nil, "maintain", "rack-1", "rack-2", "-o", "script", "--require-same", "pool", "--image", "example.com/pause:1", "-n", space)
	checkScriptStopsOnLateCordon(t, plan)
	log, err := run(t, plan)
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Fields(log); len(got) != 2 || !strings.Contains(log, "rack-1: \n") || !strings.Contains(log, "rack-2: \n") {
		t.Errorf("maintained, and who was there:\n%s\nby the plan\n%s", log, plan)
	}
	for _, pod := range pods(t) {
		if pod.Spec.NodeName == "" || strings.HasPrefix(pod.Name, "surge-") {
			t.Errorf("%s is on %q", pod.Name, pod.Spec.NodeName)
		}
	}
	for _, name := range names {
		var node corev1.Node
		if err := api.Get(t.Context(), client.ObjectKey{Name: name}, &node); err != nil || node.Spec.Unschedulable {
			t.Errorf("%s is cordoned: %v, %v", name, node.Spec.Unschedulable, err)
		}
	}
}

// A taint that is added to a whole pool blocks its maintenance. If the user says that the maintenance removes the
// taint, the script must evict no Pod until that has happened.
func TestMaintenanceScript_StopsIfTaintStays(t *testing.T) {
	addNodes(t, inPool("spot-1", "spot"))
	create(t, service("export", "spot", "500m", 1))
	t.Cleanup(func() { remove(t, "export") })
	awaitBound(t, "export", "spot-1", 1)
	addNodes(t, inPool("spot-2", "spot"))
	ready(t, "spot-1")
	ready(t, "spot-2")
	program(t, "kubectl", nil, "taint", "nodes", "spot-1", "spot-2", "example.com/lifecycle=spot:NoSchedule")

	args := []string{"maintain", "spot-1", "spot-2", "--image", "example.com/pause:1", "-n", space}
	if report := string(program(t, "affinityctl", nil, append(args, "--require-absorb=false")...)); !strings.Contains(report, "is blocked") || !strings.Contains(report, "--maintenance-taint example.com/lifecycle") {
		t.Errorf("the report does not name the taint:\n%s", report)
	}

	plan := program(t, "affinityctl", nil, append(args, "--maintenance-taint", "example.com/lifecycle", "-o", "script")...)
	if _, err := run(t, plan); err == nil || !strings.Contains(err.Error(), "\nSTOP: the taint") || strings.Contains(err.Error(), "evicting") {
		t.Fatalf("the script went on although the taint is still there: %v", err)
	}

	program(t, "kubectl", nil, "taint", "nodes", "spot-2", "example.com/lifecycle-")
	if _, err := run(t, plan); err != nil {
		t.Fatal(err)
	}
	awaitBound(t, "export", "spot-2", 1)
}

// Removing the cordon commands simulates a scheduler that has not seen the cordon yet.
func checkScriptStopsOnLateCordon(t *testing.T, plan []byte) {
	t.Helper()
	cordon(t, "rack-3", "rack-4")
	_, err := run(t, regexp.MustCompile(`(?m)^kubectl.* cordon .*$`).ReplaceAll(plan, nil))
	if err == nil || !strings.Contains(err.Error(), "\nSTOP: ") || strings.Contains(err.Error(), "evicting") {
		t.Fatalf("the plan went on with its placeholder on one of its nodes: %v", err)
	}
	placed := pods(t, client.MatchingLabels{"app.kubernetes.io/name": surge.AppName})
	if len(placed) != 1 || placed[0].Spec.NodeName == "" {
		t.Fatalf("the plan ended for another reason: %v", placed)
	}
	deletePlaceholder(t, &placed[0])
	uncordon(t, "rack-3")
	uncordon(t, "rack-4")
}

// ready marks a node as Ready, because there is no kubelet.
func ready(t *testing.T, name string) {
	t.Helper()
	var node corev1.Node
	if err := api.Get(t.Context(), client.ObjectKey{Name: name}, &node); err != nil {
		t.Fatal(err)
	}
	before := node.DeepCopy()
	node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}
	if err := api.Status().Patch(t.Context(), &node, client.MergeFrom(before)); err != nil { // a patch, because other controllers also write the status
		t.Fatal(err)
	}
}

// run executes a script in a shell and returns the maintenance log.
func run(t *testing.T, plan []byte) (string, error) {
	t.Helper()
	kubectl, err := controlplane.Binary("kubectl")
	if err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	command, log := filepath.Join(folder, "upkeep"), filepath.Join(folder, "log")
	if err := os.WriteFile(command, []byte(maintenanceScript), 0o700); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	shell := exec.CommandContext(t.Context(), "sh")
	shell.Stdin, shell.Stdout, shell.Stderr = bytes.NewReader(plan), &out, &out
	shell.Env = controlplane.Env(
		"PATH="+filepath.Dir(kubectl)+":"+os.Getenv("PATH"), "HOME="+folder, "KUBECONFIG="+cp.Kubeconfig(),
		"MAINTAIN="+command, "LOG="+log,
	)
	if err := shell.Run(); err != nil {
		return "", fmt.Errorf("%w\n%s\nof\n%s", err, out.String(), plan)
	}
	noted, err := os.ReadFile(log)
	return string(noted), err
}
