package cmd_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestImpact_NamesTheFlagThatAcceptsAFailure(t *testing.T) {
	t.Parallel()
	const taint, evicts = "taints: [{key: t, effect: NoSchedule}]", "taints: [{key: t, effect: NoExecute}]"
	reservedFor := func(namespace string) string {
		return zonalClass("old", "old", "tolerations: [{key: t}], exclusive: {"+taint+", namespaces: ["+namespace+"]}")
	}
	node, db, target := zonalNode("old", "a", ""), settledSet("db", "3", "", "old-a"), zonalNode("new", "a", "")
	reserved := []string{zonalNode("old", "a", taint), reservedFor("shop"), db}
	bare := clitest.Object("v1", "Pod", "notebook", "", "spec: {nodeName: old-a, containers: [{name: a}], nodeSelector: {karpenter.sh/nodepool: old}}")
	small := []string{settledSet("db", "1", "", "old-a"), settledSet("cache", "1", "", "old-a"), settledSet("queue", "1", "", "old-a"), strings.Replace(target, `"4"`, `"1"`, 1)}
	invalidMode := strings.Replace(shopWithDefault("new"), "enforce: deny", "enforce: strict", 1)
	limits := clitest.Object("v1", "LimitRange", "limits", "", "spec: {limits: [{type: Container}]}")
	lastLine := regexp.MustCompile(`\nIf the failure is intended, add (--fail-on \S+), which accepts every such finding\.\n$`)

	for _, tt := range []struct {
		name                string
		objects             []string
		change, flags, want string
	}{
		{"a taint pauses an idle pool", nil, zonalNode("old", "a", taint), "", "--fail-on -pending"},
		{"a taint pauses a workload", []string{db}, zonalNode("old", "a", taint), "", "--fail-on -pending"},
		{"a taint evicts it", []string{db}, zonalNode("old", "a", evicts), "", "--fail-on -pending,-missing"},
		{"its node is cordoned", []string{db}, zonalNode("old", "a", "unschedulable: true"), "", "--fail-on -pending"},
		{"its node is deleted", []string{db, target}, node, "--delete", "--fail-on -pending"},
		{"a Pod is lost with its node", []string{bare, zonalNode("old", "b", "")}, node, "--delete", "--fail-on -pending,-missing"},
		{"a move is selected", []string{db, target}, zonalClass("old", "new", ""), "--fail-on=+outside", "--fail-on -outside"},
		{"several workloads move to a small pool", small, zonalClass("old", "new", ""), "", "--fail-on -pending"},
		{"its grant is revoked", reserved, reservedFor("ml"), "", "--fail-on -denied"},
		{"a part is accepted already", []string{db}, zonalNode("old", "a", evicts), "--fail-on=-missing", "--fail-on -pending"},

		{"the API server rejects the change", []string{target}, invalidMode, "", ""},
		{"reserved nodes lose their taint", reserved, zonalNode("old", "a", "taints: []"), "", ""},
		{"the change is not evaluated", nil, limits, "", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			run := func(flags string) (int, string) {
				snapshot := clitest.WriteFile(t, poolCase{objects: tt.objects}.world())
				code, out, _ := clitest.Invoke(t, "---\n"+tt.change, append(strings.Fields("impact -f - "+tt.flags+" "+flags), "--snapshot", snapshot)...)
				return code, out
			}

			code, out := run("")
			offered := ""
			if match := lastLine.FindStringSubmatch(out); match != nil {
				offered = match[1]
			}
			if code != 1 || offered != tt.want || strings.Count(out, "add --fail-on") > 1 {
				t.Fatalf("exit status %d, want 1 and the flag %q:\n%s", code, tt.want, out)
			}
			if offered == "" {
				return
			}

			if _, report := run("-o json"); clitest.CheckJQ(`.acceptWith == "`+offered+`"`, report) != nil {
				t.Errorf("acceptWith is not %q:\n%s", offered, report)
			}
			if code, out := run(offered); code != 0 || lastLine.MatchString(out) {
				t.Errorf("with %s: exit status %d:\n%s", offered, code, out)
			}
		})
	}
}

func TestImpact_PoolIsDeletedWithItsDaemonSet(t *testing.T) {
	t.Parallel()
	const (
		goes     = "runs only on the deleted nodes"
		inPool   = "nodeSelector: {karpenter.sh/nodepool: gone}"
		ofPool   = "annotations: {affinity.cozystack.io/class: gone}"
		nodePool = "{apiVersion: karpenter.sh/v1, kind: NodePool, metadata: {name: gone}, spec: {template: {spec: {}}}}"
		operator = "{apiVersion: nvidia.com/v1, kind: ClusterPolicy, metadata: {name: gpus, uid: gpus}}"
	)
	pod := func(node, spec string) string {
		return clitest.Object("v1", "Pod", "agent-"+node, clitest.OwnedBy("apps/v1", "DaemonSet", "agent"), "spec: {containers: [{name: c}], "+spec+"}")
	}
	running := func(node string) string { return pod(node, inPool+", nodeName: "+node) }
	pending := pod("gone-b", inPool+", affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: "+
		"{nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [gone-b]}]}]}}}")
	agent, first, second := daemonSet("", "", inPool), running("gone-a"), running("gone-b")
	named := daemonSet(ofPool, "", inPool)
	tainted := zonalNode("gone", "c", "taints: [{key: t, effect: NoSchedule}]")

	for _, tt := range []struct {
		name    string
		objects []string
		code    int
		want    string
	}{
		{"it selects the pool", []string{agent, first, second}, 0, goes},
		{"the snapshot lacks its Pods", []string{agent}, 0, goes},
		{"one of its Pods is Pending", []string{agent, first, pending}, 0, goes},
		{"the pool is cordoned", []string{agent, first, second, zonalNode("gone", "a", "unschedulable: true")}, 0, goes},
		{"it names the class of the pool", []string{named, first, second, zonalClass("gone", "gone", "")}, 0, "Nothing gets worse for 1 workload"},
		{"that class scales from zero", []string{named, first, second, zonalClass("gone", "gone", "scalesFromZero: true")}, 0, goes},
		{"Karpenter owns the pool", []string{agent, first, second, nodePool}, 0, goes},
		{"it never ran on the node that stays", []string{agent, first, second, tainted}, 0, goes},
		{"an operator owns it", []string{operator, daemonSet(clitest.OwnedBy("nvidia.com/v1", "ClusterPolicy", "gpus"), "", inPool), first, second}, 0, "The change is safe"},

		{"its next rollout would lose the node that stays", []string{agent, first, second, tainted, running("gone-c")}, 1, "The DaemonSet would run on no node"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			pool := []string{zonalNode("gone", "a", ""), zonalNode("gone", "b", "")}
			shop := "{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {" + clitest.Injecting + "}}}"
			snapshot := clitest.WriteFile(t, poolCase{objects: append(append(pool, shop), tt.objects...)}.world())

			code, out, errs := clitest.Invoke(t, "---\n"+strings.Join(pool, "\n---\n"), "impact", "--delete", "-f", "-", "--snapshot", snapshot)
			if code != tt.code || !strings.Contains(out, tt.want) {
				t.Errorf("exit status %d, want %d and %q:\n%s%s", code, tt.code, tt.want, out, errs)
			}
		})
	}
}
