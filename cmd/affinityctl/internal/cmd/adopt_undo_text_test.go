package cmd_test

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

// undoTeams returns a namespace with the Deployment web for each name. Its template has the given spec, and its
// class edge has one tainted node.
func undoTeams(spec string, names ...string) []string {
	objects := []string{
		"{apiVersion: v1, kind: Node, metadata: {name: n1}, status: {allocatable: {pods: '99'}}}",
		"{apiVersion: v1, kind: Node, metadata: {name: n3, labels: {pool: edge}}, spec: {taints: [{key: edge, effect: NoSchedule}]}, status: {allocatable: {pods: '99'}}}",
		clitest.Class("edge", "nodeSelector: {pool: edge}, tolerations: [{key: edge, operator: Exists}]"),
		"{apiVersion: v1, kind: Namespace, metadata: {name: plain}}",
	}
	for _, name := range names {
		objects = append(objects,
			fmt.Sprintf("{apiVersion: v1, kind: Namespace, metadata: {name: %s, labels: {%s}}}", name, clitest.Injecting),
			fmt.Sprintf(`{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: %s, uid: %[1]s, annotations: {affinity.cozystack.io/class: edge}},
  spec: {replicas: 0, template: {spec: {%s}}}}`, name, spec))
	}
	return objects
}

func TestAdopt_UndoPrintsEachCauseOnce(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ spec, namespaces, want string }{
		"refused": {"nodeSelector: {pool: edge}", "a b plain", `
Enforcement stays on in 2 of 3 namespaces: without it, 2 workloads could not restart.

2 workloads could not restart
  Deployment a/web, b/web
  every node that suits it has a taint that it does not tolerate (edge:NoSchedule)
  fix: add {key: "edge", operator: Exists} to the tolerations in its manifest

These workloads get their class by injection. Without it, their new Pods may run on other nodes:
  class edge: Deployment a/web, Deployment b/web
  fix: to keep a workload where it is, copy the constraints of its class into its Pod template

Nothing was changed.
First make the workloads listed above independent of their classes.
`},
		"accepted": {"", "a b plain", `
Enforcement can be turned off in all 3 namespaces, but the new Pods of 2 workloads would lose their class.

These workloads get their class by injection. Without it, their new Pods may run on other nodes:
  class edge: Deployment a/web, Deployment b/web
  fix: to keep a workload where it is, copy the constraints of its class into its Pod template

Would remove from Namespace a: label affinity.cozystack.io/enforce, injection (label affinity.cozystack.io/inject)

Would remove from Namespace b: label affinity.cozystack.io/enforce, injection (label affinity.cozystack.io/inject)

These workloads still have a class, which no longer applies. Change their manifests too:
  Deployment a/web, Deployment b/web
    fix: remove the annotation affinity.cozystack.io/class from each of these workloads

Running Pods keep their injected constraints until they are recreated.
Nothing was changed. Add --apply to make these changes.
`},
		"nothing to undo": {"", "plain", `
Nothing to undo in namespace plain: there is no label affinity.cozystack.io/enforce, and no derived field.
`},
	} {
		args := append([]string{"adopt", "--undo", "--kubeconfig", serveForUndo(t, undoTeams(test.spec, "a", "b")...)}, strings.Fields(test.namespaces)...)
		if _, out, errs := clitest.Invoke(t, "", args...); "\n"+out != test.want {
			t.Errorf("%s: got\n%s%s\nwant%s", name, out, errs, test.want)
		}
	}
}

func TestAdopt_UndoStopsForDeliveredTolerations(t *testing.T) {
	t.Parallel()
	edge := clitest.Class("edge", "nodeSelector: {zone: dc2}, tolerations: [{key: edge, operator: Exists}]")

	for class, want := range map[string]int{"edge": 1, "dc1": 0} {
		release := strings.Replace(clitest.Release(class, "", clitest.Ready), "spec: {chart:", "spec: {values: {_scheduling: {affinityClass: "+class+"}}, chart:", 1)
		kubeconfig := serveForUndo(t, clitest.TwoZones(clitest.Injecting, "", edge, release))

		code, out, errs := clitest.Invoke(t, "", "adopt", "shop", "--undo", "--kubeconfig", kubeconfig)
		if code != want || strings.Contains(out, "its chart is not rendered") != (want == 1) {
			t.Errorf("class %s: exit status %d, want %d\n%s%s", class, code, want, out, errs)
		}
		if code, out, errs := clitest.Invoke(t, "", "adopt", "shop", "--undo", "--force", "--kubeconfig", kubeconfig); code != 0 {
			t.Errorf("class %s: exit status %d with --force\n%s%s", class, code, out, errs)
		}
	}
}

func TestAdopt_UndoNeedsThePolicyUnlessItsCRDIsGone(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		lose func(*apiserver.Server, ...string)
		flag string
		want int
	}{
		"the CRD is gone":       {(*apiserver.Server).Unserve, "--force=false", 0},
		"the read is forbidden": {(*apiserver.Server).Forbid, "--force=false", 4},
		"it is forced":          {(*apiserver.Server).Forbid, "--force", 0},
	} {
		cluster := apiserver.New(t, strings.Join(undoTeams("containers: [{name: c}]", "a"), "\n---\n"))
		kind := schema.FromAPIVersionAndKind("admissionregistration.k8s.io/v1", "MutatingWebhookConfiguration")
		cluster.Serve(chains.Kind{GroupVersionKind: kind, Resource: "mutatingwebhookconfigurations", ClusterScoped: true})
		test.lose(cluster, "affinityclasses")

		if code, out, errs := clitest.Invoke(t, "", "adopt", "a", "--undo", test.flag, "--kubeconfig", cluster.Kubeconfig(t, "")); code != test.want {
			t.Errorf("%s: exit status %d, want %d\n%s%s", name, code, test.want, out, errs)
		}
	}
}

func TestAdopt_UndoSaysThatImagesMayNotRun(t *testing.T) {
	t.Parallel()
	objects := undoTeams("containers: [{name: c}]", "a", "b")
	objects[0] = strings.Replace(objects[0], "name: n1", "name: n1, labels: {kubernetes.io/arch: amd64}", 1)
	objects[1] = strings.Replace(objects[1], "pool: edge", "pool: edge, kubernetes.io/arch: arm64", 1)

	code, out, errs := clitest.Invoke(t, "", "adopt", "--undo", "a", "b", "--kubeconfig", serveForUndo(t, objects...))
	const want = "Enforcement stays on in both namespaces: without it, 2 workloads may not run.\n"
	if code != 1 || !strings.HasPrefix(out, want) || strings.Contains(out, "could not be evaluated") {
		t.Errorf("exit status %d, want 1 and %q:\n%s%s", code, want, out, errs)
	}
}
