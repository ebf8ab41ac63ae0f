package cmd_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestStatus_DaemonSetWithoutNodes(t *testing.T) {
	t.Parallel()
	const warns, isSilent = "(NoDaemonNodes)", "No problems found"
	agent := func(selector string) string {
		return clitest.Object("apps/v1", "DaemonSet", "agent", "", "spec: {template: {spec: {nodeSelector: {"+selector+"}, containers: [{name: a}]}}}")
	}
	readyNode := func(pool string) string {
		labels := "karpenter.sh/nodepool: " + pool + ", kubernetes.io/os: linux, kubernetes.io/arch: amd64"
		return "{apiVersion: v1, kind: Node, metadata: {name: " + pool + "-a, labels: {" + labels + "}}, status: {conditions: [{type: Ready, status: 'True'}]}}"
	}
	nodes := []string{readyNode("old"), readyNode("new")}
	with := func(objects ...string) []string { return append(objects, nodes...) }
	gpus := agent("karpenter.sh/nodepool: gpu")

	runPoolCases(t, []poolCase{
		{"a label that no node has", with(gpus), "", 0, warns},
		{"such a label beside a platform", with(agent("kubernetes.io/os: linux, karpenter.sh/nodepool: gpu")), "", 0, warns},
		{"a misspelled platform", with(agent("kubernetes.io/os: Linux")), "", 0, warns},
		{"another architecture", with(agent("kubernetes.io/arch: arm64")), "", 0, isSilent},
		{"a pool that is scaled to zero", with(gpus, zonalClass("gpu", "gpu", "scalesFromZero: true")), "", 0, isSilent},
		{"another pool is scaled to zero", with(gpus, zonalClass("spot", "spot", "scalesFromZero: true")), "", 0, warns},
		{"an empty pool that does not grow", with(gpus, zonalClass("gpu", "gpu", "")), "", 0, warns},
		{"its pool has nodes", with(agent("karpenter.sh/nodepool: new, disk: ssd"), zonalClass("new", "new", "scalesFromZero: true")), "", 0, warns},
		{"an excluded namespace", with(strings.Replace(gpus, "shop", "kube-system", 1), annotatedNamespace("kube-system", "", "")), "", 0, isSilent},
	})
}
