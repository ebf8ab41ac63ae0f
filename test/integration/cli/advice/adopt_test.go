package advice_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// mode returns the value of the namespace's enforce label.
func (n *namespace) mode() string {
	out, err := shell(n.t.Context(), admin, n.name, `kubectl get namespace $NS -o 'jsonpath={.metadata.labels.affinity\.cozystack\.io/enforce}'`, "")
	objects.Must(n.t, err)
	return string(out)
}

// checkStops checks that a command fails and prints the words, and that the namespace is then in the mode.
func (n *namespace) checkStops(command, words, mode string) {
	n.t.Helper()
	out, err := shell(n.t.Context(), admin, n.name, command, "")
	if got := n.mode(); err == nil || !strings.Contains(string(out), words) || got != mode {
		n.t.Fatalf("%s: want a failure with %q and the mode %q, got the mode %q and %v\n%s", command, words, mode, got, err, out)
	}
}

// The Pods of two namespaces use the same host port, so the one node of their class has room for only one.
func checkAdoptionOfSharedPool(t *testing.T) {
	const usesPort = "containers: [{name: main, image: app, ports: [{containerPort: 80, hostPort: 8099}]}]"
	first, second := newNamespace(t, "pool-first"), newNamespace(t, "pool-second")
	for _, n := range []*namespace{first, second} {
		n.run(admin, applyCommand+" && kubectl label namespace $NS wave=pool", workload("Deployment", "app", names("gpu"), "replicas: 1", usesPort))
		n.awaitPods(1)
	}
	first.checkStops("affinityctl adopt -l wave=pool --inject --apply", "2 of 2 namespaces cannot go on", "")

	// The first Deployment can move alone, but its next rollout would need the host port for a second Pod.
	first.checkStops("affinityctl adopt $NS --inject --apply", "its next rollout needs room for one more Pod", "")
	first.run(admin, "affinityctl adopt $NS --inject --apply --force", "")
	second.checkStops("affinityctl adopt $NS --inject --apply", "Deployment pool-first/app", "")

	// The prediction is true.
	second.configure("inject=true")
	first.restart("app")
	first.awaitRunning("app", "gpu")
	second.restart("app")
	harness.Holds(t, "the second Pod is unschedulable", func() bool {
		pods := second.pods("app")
		return len(pods) == 1 && !awaitsScheduler(pods[0]) && pods[0].Spec.NodeName == ""
	})

	second.run(admin, "kubectl delete -n $NS deployment app --cascade=foreground", "")
	for _, step := range []struct{ flags, mode string }{{"--undo", ""}, {"--inject", "deny"}} {
		first.run(admin, "affinityctl adopt -l wave=pool --apply "+step.flags, "")
		if first.mode() != step.mode || second.mode() != step.mode {
			t.Fatalf("after %s, the modes are %q and %q, want %q", step.flags, first.mode(), second.mode(), step.mode)
		}
	}
}
