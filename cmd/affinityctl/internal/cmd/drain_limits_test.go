package cmd_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

// pooled is a snapshot with a NodePool, one node and one Pod. Tests replace LIMIT.
const pooled = `
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {karpenter.sh/nodepool: general}}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "9"}}
---
apiVersion: v1
kind: Pod
metadata: {name: a, namespace: shop}
spec: {nodeName: n1, containers: [{name: a, resources: {requests: {cpu: "2"}}}]}
---
apiVersion: karpenter.sh/v1
kind: NodePool
metadata: {name: general}
spec: {limits: {cpu: LIMIT, memory: 100Gi}}
status: {resources: {cpu: "7", memory: 16Gi, nodes: "2"}}
`

func TestDrain_NodePoolLimit(t *testing.T) {
	t.Parallel()
	with := func(limit string) string { return strings.Replace(pooled, "LIMIT", limit, 1) }
	const of, short = "note: headroom is calculated from NodePool general", "the placeholder exceeds the limit, so no node would be provisioned for it: cpu 1 short"
	for _, tt := range []struct {
		name, snapshot string
		args           []string
		code           int
		want, not      string
	}{
		{"there is room", with("10"), nil, 0, of, "exceeds the limit"},
		{"there is none", with(`"8"`), []string{"--require-absorb"}, 1, short, ""},
		{"the flag wins", with("8"), []string{"--limit", "cpu=16"}, 0, "Sufficient", of},
		{"a pool without limits", strings.Replace(with("1"), "{limits: {cpu: 1, memory: 100Gi}}", "{}", 1), nil, 0, "Drain of n1", "eadroom is"},
		{"the node limit is reached", with("10, nodes: 2"), []string{"--require-absorb"}, 1, "provisioned for it: nodes 1 short", ""},
		{"one more node is allowed", with("10, nodes: 3"), nil, 0, of, "exceeds the limit"},
		{"the status has no node count", strings.Replace(with("10, nodes: 1"), `, nodes: "2"`, "", 1), nil, 0, "provisioned for it: nodes 1 short", ""},
		{"a node limit in the flag", with("10"), []string{"--limit", "nodes=4", "--in-use", "nodes=4"}, 0, "provisioned for it: nodes 1 short", of},
		{"invalid limit", with("much"), nil, 2, "NodePool general: limits.cpu much", ""},
	} {
		code, out, errs := clitest.Invoke(t, tt.snapshot, append([]string{"drain", "n1", "--snapshot", "-"}, tt.args...)...)
		if code != tt.code || !strings.Contains(out+errs, tt.want) || tt.not != "" && strings.Contains(out, tt.not) {
			t.Errorf("%s: exit code %d, stderr %q, want %q and not %q in\n%s", tt.name, code, errs, tt.want, tt.not, out)
		}
	}
}

func TestMaintain_NodePoolLimit(t *testing.T) {
	t.Parallel()
	for limit, exceeded := range map[string]bool{"10, nodes: 2": true, "10, nodes: 3": false} {
		_, out, errs := clitest.Invoke(t, strings.Replace(pooled, "LIMIT", limit, 1), "maintain", "n1", "--snapshot", "-")
		if errs != "" || strings.Contains(out, "surge-n1 exceeds the limit of NodePool general") != exceeded {
			t.Errorf("%s: %s%s", limit, out, errs)
		}
	}
}

func TestDrain_NodePoolsForbidden(t *testing.T) {
	t.Parallel()
	before, _, _ := strings.Cut(pooled, "---\napiVersion: karpenter")
	cluster := apiserver.New(t, before)
	cluster.Serve(chains.Kind{GroupVersionKind: state.NodePool.WithVersion("v1"), Resource: "nodepools", ClusterScoped: true})
	cluster.Forbid("nodepools")
	code, out, errs := clitest.Invoke(t, "", "drain", "n1", "--kubeconfig", cluster.Kubeconfig(t, ""))
	if code != 0 || errs != "" || !strings.Contains(out, "NodePool general was not read: the placeholder is not checked against its limit") {
		t.Errorf("exit code %d, stderr %q:\n%s", code, errs, out)
	}
}

func TestDrain_LargerInstanceType(t *testing.T) {
	t.Parallel()
	large := `
---
apiVersion: v1
kind: Node
metadata: {name: n2, labels: {karpenter.sh/nodepool: general, node.kubernetes.io/instance-type: m16}}
status: {allocatable: {cpu: "16", memory: 64Gi, pods: "1"}}
---
apiVersion: v1
kind: Pod
metadata: {name: full, namespace: shop}
spec: {nodeName: n2, containers: [{name: a}]}
`
	snapshot := strings.Replace(strings.Replace(pooled, "LIMIT", "100", 1), `cpu: "2"`, `cpu: "6"`, 1) + large
	code, out, errs := clitest.Invoke(t, snapshot, "drain", "n1", "--snapshot", "-")
	if want := "A new node of type m16, like n2, would fit 1 of "; code != 0 || errs != "" || !strings.Contains(out, want) || strings.Contains(out, "fit on no existing node") {
		t.Errorf("exit code %d, stderr %q, want %q in\n%s", code, errs, want, out)
	}
}
