package cmd_test

import (
	"fmt"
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
	const (
		headroom     = ".compare.drainSized.headroom"
		isSufficient = headroom + ` == {verdict: "Sufficient"}`
		lacksCPU     = headroom + `.short == {cpu: "1"}`
		lacksNode    = headroom + `.short == {nodes: "1"}`
	)
	for _, tt := range []struct {
		name, snapshot string
		args           []string
		want           string // a jq expression
		usesPool       bool   // a note names the NodePool as the source of the limit
	}{
		{"within the limit", with("10"), nil, isSufficient, true},
		{"over the limit", with(`"8"`), nil, lacksCPU, true},
		{"the flag overrides the pool", with("8"), []string{"--limit", "cpu=16"}, isSufficient, false},
		{"a pool without limits", strings.Replace(with("1"), "{limits: {cpu: 1, memory: 100Gi}}", "{}", 1), nil, `.compare.drainSized | .requests.cpu == "2" and .headroom == null`, false},
		{"the node limit is reached", with("10, nodes: 2"), nil, lacksNode, true},
		{"one more node is allowed", with("10, nodes: 3"), nil, isSufficient, true},
		{"the status has no node count", strings.Replace(with("10, nodes: 1"), `, nodes: "2"`, "", 1), nil, lacksNode, true},
		{"a node limit in the flag", with("10"), []string{"--limit", "nodes=4", "--in-use", "nodes=4"}, lacksNode, false},
		{"a static pool", strings.Replace(with("10"), "{limits:", "{replicas: 2, limits:", 1), nil, lacksNode, true},
		{"a pool that is not ready", strings.Replace(with("10"), "status: {resources", "status: {conditions: [{type: Ready, status: Unknown}], resources", 1), nil, lacksNode, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			want := fmt.Sprintf(`(%s) and any(.notes[]; contains("NodePool general")) == %t`, tt.want, tt.usesPool)
			clitest.ExpectJSON(t, tt.snapshot, 1, want, append([]string{"drain", "n1", "--snapshot", "-"}, tt.args...)...)
		})
	}

	const exceeded = "the placeholder exceeds the limit, so no node would be provisioned for it: cpu 1 short"
	if _, out, _ := clitest.Invoke(t, with("8"), "drain", "n1", "--snapshot", "-"); !strings.Contains(out, exceeded) {
		t.Errorf("the text lacks %q:\n%s", exceeded, out)
	}
	if code, _, errs := clitest.Invoke(t, with("much"), "drain", "n1", "--snapshot", "-"); code != 2 || !strings.Contains(errs, "NodePool general: limits.cpu much") {
		t.Errorf("invalid limit: exit code %d: %s", code, errs)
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
	if code != 1 || errs != "" || !strings.Contains(out, "NodePool general was not read: the placeholder is not checked against its limit") {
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
	if want := "first add a new node of type m16"; code != 1 || errs != "" || !strings.Contains(out, want) || strings.Contains(out, "would not help") {
		t.Errorf("exit code %d, stderr %q, want %q in\n%s", code, errs, want, out)
	}
}
