package cmd_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

// reservedGPUs has two nodes that a class reserves for the namespace z-granted, which runs a Pod on n1.
var reservedGPUs = `
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {pool: gpu}}, spec: {taints: [{key: gpu, effect: NoSchedule}]}, status: {allocatable: {cpu: "4", pods: "110"}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n2, labels: {pool: gpu}}, spec: {taints: [{key: gpu, effect: NoSchedule}]}, status: {allocatable: {cpu: "4", pods: "110"}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: gpu}, spec: {nodeSelector: {pool: gpu},
  tolerations: [{key: gpu, operator: Exists}], exclusive: {taints: [{key: gpu, effect: NoSchedule}], namespaces: [z-granted]}}}
---
` + namespace("default", denying, "") + gpuUser("z-granted", denying, "")

// gpuUser returns a namespace with a Pod on n1.
func gpuUser(name, labels, annotations string) string {
	return namespace(name, labels, annotations) + "{apiVersion: v1, kind: Pod, metadata: {name: job, namespace: " + name +
		"}, spec: {nodeName: n1, nodeSelector: {pool: gpu}, tolerations: [{key: gpu, operator: Exists}], " + cpu("10m") + "}}\n---\n"
}

// The search skips the namespaces that are certain to be denied. It must not skip one that admission would accept.
func TestPlaceholder_SuggestsFirstUsableNamespace(t *testing.T) {
	clitest.AssumeLabelledOnly(t)
	const warning, reservedNodes = "affinity.cozystack.io/enforce: warn", "--reserved-nodes=deny"
	for name, test := range map[string]struct {
		labels, annotations, flag, want string
	}{
		"deny mode":                       {labels: denying, want: "z-granted"},
		"warn mode":                       {labels: warning, want: "team"},
		"not governed":                    {want: "team"},
		"warn mode with reserved nodes":   {labels: warning, flag: reservedNodes, want: "z-granted"},
		"audit mode with reserved nodes":  {labels: "affinity.cozystack.io/enforce: audit", flag: reservedNodes, want: "z-granted"},
		"not governed, but kept off them": {flag: reservedNodes, want: "z-granted"},
		"granted by its allowed classes":  {labels: denying, annotations: "affinity.cozystack.io/allowed-classes: gpu", want: "team"},
	} {
		args := append([]string{"drain", "n1", "--snapshot", "-", "-o", "json"}, strings.Fields(test.flag)...)
		_, out, errs := clitest.Invoke(t, reservedGPUs+gpuUser("team", test.labels, test.annotations), args...)
		if !strings.Contains(out, "to reserve capacity, use -n "+test.want) {
			t.Errorf("%s: the report does not suggest the namespace %s:\n%s%s", name, test.want, out, errs)
		}
	}
}

// A maintenance can evict the Pods of thousands of namespaces. A trial of admission allocates hundreds of times, so
// the cost of a denial shows how many namespaces were tried.
func TestMaintain_DoesNotTryPlaceholderInEveryNamespace(t *testing.T) {
	costOfDenial := func(namespaces int) float64 {
		snapshot := reservedGPUs
		for i := range namespaces {
			snapshot += gpuUser(fmt.Sprint("team-", i), denying, "")
		}
		allocations := func(namespace string) float64 {
			return testing.AllocsPerRun(1, func() { clitest.Invoke(t, snapshot, "maintain", "n1", "--snapshot", "-", "-n", namespace) })
		}
		return allocations("default") - allocations("z-granted")
	}

	if few, many := costOfDenial(10), costOfDenial(100); many > 2*few {
		t.Errorf("a denied placeholder takes %.0f more allocations with 10 namespaces, and %.0f with 100", few, many)
	}
}
