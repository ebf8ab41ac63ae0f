package advice_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// These tests cover the Pods outside their class for which "restart it" would be bad advice. Each one also
// restarts the workload, to show that the reason for other advice is true.

func checkRestartWaitsForAdoption(t *testing.T) {
	n := newNamespace(t, "restart-ungoverned")
	n.configure("enforce= inject=true")
	n.run(admin, applyCommand, deployment(names("gpu")))
	n.awaitPods(2)

	var report any
	objects.Must(n.t, n.report("audit -n $NS", "", &report))
	fixes := firstFixes(report)
	if slices.Contains(fixes, "restart it") || !slices.Contains(fixes, "adopt the namespace first, and only then restart it") {
		t.Fatalf("audit has the first fixes %q", fixes)
	}

	const restart = "kubectl rollout restart -n $NS deployment app && kubectl rollout status -n $NS deployment app --timeout=2m"
	n.run(user, restart, "")
	if slices.ContainsFunc(n.pods("app"), func(pod corev1.Pod) bool { return pod.Spec.NodeName == "gpu" }) {
		t.Fatal("a restart moved a Pod before the adoption")
	}
	n.run(admin, "affinityctl adopt $NS --inject --apply", "")
	harness.Holds(t, "the webhook is called", func() bool { return !n.reaches("vault") })
	n.run(user, restart, "")
	n.awaitRunning("app", "gpu gpu")
}

func TestRestart_IsAlreadyPending(t *testing.T) {
	n := newNamespace(t, "restart-pending")
	n.configure(withoutInjection)
	n.run(admin, applyCommand, workload("Deployment", "app", names("gpu"), "replicas: 1"))
	n.awaitPods(1)
	n.configure("inject=true")
	n.run(user, "kubectl set resources -n $NS deployment app --requests=cpu=100000", "") // no node has that many
	n.awaitPending()

	found := n.awaitFinding("OutsideClass", "a restart would not help")
	if fix := found.Fixes[0]; fix.Kind != "Inspect" {
		t.Fatalf("the first fix is %s", fix)
	}
	n.checkRuns(found.Fixes[0].Command)

	n.run(user, "kubectl rollout restart -n $NS deployment app", "")
	harness.Holds(t, "the restarted Pod is unschedulable", func() bool {
		return slices.ContainsFunc(n.pods("app"), func(pod corev1.Pod) bool {
			restarted := pod.Annotations["kubectl.kubernetes.io/restartedAt"] != ""
			return restarted && !awaitsScheduler(pod) && pod.Spec.NodeName == ""
		})
	})
}

func TestRestart_WouldEvictAnotherPod(t *testing.T) {
	const wantsSlot = "containers: [{name: main, image: app, resources: {limits: {example.com/slot: 1}}}]"
	n := newNamespace(t, "restart-evicts")
	n.configure("inject=true")
	n.run(admin, "kubectl create priorityclass urgent --value=1000", "")
	n.run(admin, applyCommand, workload("Deployment", "victim", names("west"), "replicas: 1", wantsSlot)+"\n---\n"+
		workload("Deployment", "app", names("east"), "replicas: 1", wantsSlot, "priorityClassName: urgent"))
	n.awaitRunning("victim", "west")
	n.awaitRunning("app", "east")
	n.run(user, "kubectl annotate --overwrite -n $NS deployment app "+prefix+"class=west", "")

	found := n.awaitFinding("OutsideClass", "a replacement would evict other Pods")
	if fix := found.Fixes[0]; fix.Kind != "AddNodes" {
		t.Fatalf("the first fix is %s", fix)
	}

	n.run(user, "kubectl rollout restart -n $NS deployment app", "")
	n.awaitRunning("app", "west")
	if slices.ContainsFunc(n.pods("victim"), func(pod corev1.Pod) bool { return pod.Spec.NodeName != "" }) {
		t.Error("the Pod of a lower priority was not evicted")
	}
}

// awaitFinding waits until status has a finding with the reason, a fix, and the words in its cause.
func (n *namespace) awaitFinding(reason, words string) (found finding) {
	n.t.Helper()
	harness.Eventually(n.t, func() error {
		all, err := n.status()
		if err != nil {
			return err
		}
		at := slices.IndexFunc(all, func(f finding) bool {
			return f.Reason == reason && strings.Contains(f.Problem, words) && len(f.Fixes) > 0
		})
		if at < 0 {
			return fmt.Errorf("no %s finding says %q: %+v", reason, words, all)
		}
		found = all[at]
		return nil
	})
	return found
}
