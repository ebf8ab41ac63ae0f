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
	"github.com/cozystack/affinityclass/test/controlplane"
)

// upkeep maintains a node in name alone: it notes which, and who is on it by then.
const upkeep = `#!/bin/sh -e
echo "$1: $(kubectl get pods --all-namespaces --field-selector "spec.nodeName=$1" --output name)" >>"$LOG"
`

// The plan that affinityctl prints is one that a shell carries out: each node is empty when it
// is maintained, all are back at the end, and every Pod has a node.
func TestTheScriptIsCarriedOutByAShell(t *testing.T) {
	names := []string{"rack-1", "rack-2", "rack-3", "rack-4"}
	for _, name := range names {
		addNodes(t, inPool(name, "script"))
		ready(t, name)
	}
	for _, app := range []string{"web", "queue"} {
		create(t, service(app, "script", "500m", 4))
		t.Cleanup(func() { remove(t, app) })
	}
	settle(t)
	plan := program(t, "affinityctl", nil, "maintain", "rack-1", "rack-2", "-o", "script", "--require-same", "pool", "--image", "example.com/pause:1", "-n", space)
	stopsWhereTheCordonComesLate(t, plan)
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

// A plan without its cordon is one of which the scheduler has not heard yet.
func stopsWhereTheCordonComesLate(t *testing.T, plan []byte) {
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
	release(t, &placed[0])
	uncordon(t, "rack-3")
	uncordon(t, "rack-4")
}

// ready says that a node is: there is no kubelet to do so.
func ready(t *testing.T, name string) {
	t.Helper()
	var node corev1.Node
	if err := api.Get(t.Context(), client.ObjectKey{Name: name}, &node); err != nil {
		t.Fatal(err)
	}
	before := node.DeepCopy()
	node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}
	if err := api.Status().Patch(t.Context(), &node, client.MergeFrom(before)); err != nil { // others write to it
		t.Fatal(err)
	}
}

// run gives a script to a shell and returns what was noted of the maintenance.
func run(t *testing.T, plan []byte) (string, error) {
	t.Helper()
	kubectl, err := controlplane.Binary("kubectl")
	if err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	command, log := filepath.Join(folder, "upkeep"), filepath.Join(folder, "log")
	if err := os.WriteFile(command, []byte(upkeep), 0o700); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	shell := exec.CommandContext(t.Context(), "sh")
	shell.Stdin, shell.Stdout, shell.Stderr = bytes.NewReader(plan), &out, &out
	shell.Env = []string{
		"PATH=" + filepath.Dir(kubectl) + ":" + os.Getenv("PATH"), "HOME=" + folder, "KUBECONFIG=" + cp.Kubeconfig(),
		"MAINTAIN=" + command, "LOG=" + log,
	}
	if err := shell.Run(); err != nil {
		return "", fmt.Errorf("%w\n%s\nof\n%s", err, out.String(), plan)
	}
	noted, err := os.ReadFile(log)
	return string(noted), err
}
