package cmd_test

import (
	"cmp"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestAdopt_UndoWithPoolThatScalesFromZero(t *testing.T) {
	t.Parallel()
	const (
		selector   = "nodeSelector: {pool: batch}"
		copied     = selector + ", tolerations: [{key: batch, operator: Exists}]"
		spread     = ", topologySpread: [{topologyKey: zone, whenUnsatisfiable: ScheduleAnyway}]"
		allowEmpty = "--allow-empty-class"
		smallNode  = "{apiVersion: v1, kind: Node, metadata: {name: n3, labels: {pool: batch}}, spec: {taints: [{key: batch, effect: NoSchedule}]}, status: {allocatable: {cpu: '1', pods: '9'}}}"
		large      = ", containers: [{name: c, resources: {requests: {cpu: '2'}}}]"
	)
	for name, test := range map[string]struct {
		template, class, node, flag string
		allowed                     string // if set, the namespace is restricted, and the workload names no class
		fails                       bool
	}{
		"it has copied its class":               {template: copied},
		"only a spread is injected":             {template: copied, class: spread},
		"it has no class, but an allowed pool":  {template: copied, allowed: "batch,dc1"},
		"it needs a larger node":                {template: copied + large, node: smallNode},
		"it lacks the toleration":               {template: selector, fails: true},
		"--force does not excuse that":          {template: selector, flag: "--force", fails: true},
		"the flag excuses an empty class":       {template: selector, flag: allowEmpty},
		"the flag excuses no class with a node": {template: selector + large, node: smallNode, flag: allowEmpty, fails: true},
		"a node shows that it needs the server": {template: selector, node: smallNode, flag: allowEmpty, fails: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			namespace, named := "", "annotations: {"+policy.ClassAnnotation+": batch}"
			if test.allowed != "" {
				namespace, named = policy.AllowedClassesAnnotation+": '"+test.allowed+"'", ""
			}
			objects := []string{
				clitest.Class("batch", "scalesFromZero: true, "+copied+test.class),
				clitest.Object("apps/v1", "Deployment", "worker", named, "spec: {replicas: 0, template: {metadata: {labels: {app: worker}}, spec: {"+test.template+"}}}"),
			}
			if test.node != "" {
				objects = append(objects, test.node)
			}
			kubeconfig := serveForUndo(t, clitest.TwoZones("", namespace, objects...))

			code, out, errs := clitest.Invoke(t, "", "adopt", "shop", "--undo", "--platform-all=standard", "--platform-inject", "--kubeconfig", kubeconfig, cmp.Or(test.flag, "--force=false"))
			asksForToleration := strings.Contains(out, `fix: add {key: "batch", operator: Exists} to the tolerations`)
			if code > 1 || (code == 1) != test.fails || asksForToleration != test.fails {
				t.Errorf("exit status %d, want a failure and its fix: %t\n%s%s", code, test.fails, out, errs)
			}
		})
	}
}

func TestAdopt_UndoWithDaemonSetOfEmptyPool(t *testing.T) {
	t.Parallel()
	withoutNode := strings.Replace(edgeAgent{hasNoPod: true}.cluster(""), "labels: {pool: edge}", "labels: {pool: other}", 1)
	scalesFromZero := strings.Replace(withoutNode, "name: edge}, spec: {", "name: edge}, spec: {scalesFromZero: true, ", 1)

	for _, cluster := range []string{withoutNode, scalesFromZero} {
		args := []string{"adopt", "shop", "--undo", "--platform-all=standard", "--platform-inject", "--kubeconfig", serveForUndo(t, cluster)}
		clitest.ExpectJSON(t, "", 1, `.losesPods[0].fixes[0].text | contains("{key: \"edge\", operator: Exists}") and contains("--allow-empty-class")`, args...)
		clitest.ExpectJSON(t, "", 0, ".losesPods == null", append(args, "--allow-empty-class")...)
	}
}
