package cmd_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change/regression"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

// classChange is an edit of the idle cluster. before and change are merge patches.
type classChange struct {
	name, before, change string
	outcome              regression.Outcome
	want                 string
}

// check also requires that the report has at most one finding.
func (c classChange) check(t *testing.T) {
	t.Parallel()
	got, report := impactOfPatches(t, withPatch(readIdleCluster(t), parsePatch(t, c.before)), parsePatch(t, c.change))
	if got != c.outcome || !strings.Contains(report, c.want) || strings.Count(report, " after the change: ") > 1 {
		t.Errorf("want %q, and one entry with %q:\n%s", c.outcome, c.want, report)
	}
}

func TestImpact_NewClass(t *testing.T) {
	t.Parallel()
	const (
		safe, warns, fails = regression.Passes, regression.PassesWithWarnings, regression.Fails

		class    = "AffinityClass/fast: {spec: {nodeSelector: {pool: fast}}}"
		nodePool = "NodePool/fast: {spec: {template: {metadata: {labels: {pool: fast}}}}}"
	)
	node := func(spec string) string {
		return "Node/fast-1: {metadata: {labels: {pool: fast}}, spec: {" + spec + "}}"
	}

	for _, c := range []classChange{
		{"no node", "", class, warns, "no node matches pool=fast (NoNodes)"},
		{"it lacks a toleration", node("taints: [{key: t, effect: NoSchedule}]"), class, warns, "add a toleration for t:NoSchedule"},
		{"it becomes a default", "", class + ", Namespace/builds: {metadata: {annotations: {affinity.cozystack.io/default-class: fast}}}", fails, "namespace builds"},
		{"it has a node", node(""), class, safe, ""},
		{"its node is cordoned", node("unschedulable: true"), class, safe, ""},
		{"it has a NodePool", nodePool, class, safe, ""},
		{"it was empty before", class, class, safe, ""},
	} {
		t.Run(c.name, c.check)
	}
}

// queueClass returns a patch for the class queue, which tolerates the taint t:NoExecute for a time such as "60" or "null".
func queueClass(seconds, spec string) string {
	return fmt.Sprintf("AffinityClass/queue: {spec: {nodeSelector: {pool: queue}, tolerations: [{key: t, operator: Exists, effect: NoExecute, tolerationSeconds: %s}], %s}}", seconds, spec)
}

func queueNode(taints string) string {
	return "Node/queue-1: {metadata: {labels: {pool: queue}}, spec: {taints: [" + taints + "]}}, "
}

func TestImpact_ExpiringToleration(t *testing.T) {
	t.Parallel()
	const (
		safe, warns = regression.Passes, regression.PassesWithWarnings

		taint    = "{key: t, effect: NoExecute}"
		reserves = "scalesFromZero: true, exclusive: {taints: [" + taint + "]}"
		nodePool = "NodePool/queue: {spec: {template: {metadata: {labels: {pool: queue}}, spec: {taints: [" + taint + "]}}}}, "
		expires  = "t:NoExecute of node queue-1 for only 60 seconds"
	)
	node, forever, minute, hour := queueNode(taint), queueClass("null", ""), queueClass("60", ""), queueClass("3600", "")
	tolerates := func(tolerations string) string {
		return "AffinityClass/queue: {spec: {tolerations: [" + tolerations + "]}}"
	}
	const wildcard = "{operator: Exists, effect: NoExecute, tolerationSeconds: 60}"

	for _, c := range []classChange{
		{"a new limit", node + forever, minute, warns, expires},
		{"a shorter limit", node + hour, minute, warns, expires},
		{"a new class", node, minute, warns, expires},
		{"the node gets the taint", queueNode("") + minute, node, warns, expires},
		{"it becomes a default", node + minute, "Namespace/builds: {metadata: {annotations: {affinity.cozystack.io/default-class: queue}}}", warns, expires},
		{"a wildcard", node + forever, tolerates(wildcard), warns, expires},
		{"an empty reservation", queueClass("null", reserves), minute, warns, "of its reserved nodes for only 60 seconds"},
		{"an empty NodePool", nodePool + forever, minute, warns, "of NodePool queue for only 60 seconds"},

		{"a longer limit", node + minute, hour, safe, ""},
		{"the limit goes", node + minute, forever, safe, ""},
		{"another edit", node + minute, queueClass("60", "scalesFromZero: true"), safe, ""},
		{"no node has the taint", queueNode("") + forever, minute, safe, ""},
		{"an earlier toleration has no limit", node + forever, tolerates("{key: t, operator: Exists, effect: NoExecute}, " + wildcard), safe, ""},
		{"the taint is transient", queueNode("{key: node.kubernetes.io/unreachable, effect: NoExecute}") + forever, tolerates(wildcard), safe, ""},
		{"its Pods cannot use the node", queueNode(taint+", {key: u, effect: NoSchedule}") + forever, minute, safe, ""},
	} {
		t.Run(c.name, c.check)
	}
}

func TestStatus_ExpiringToleration(t *testing.T) {
	t.Parallel()
	for seconds, warns := range map[string]bool{"60": true, "null": false} {
		cluster := withPatch(readIdleCluster(t), parsePatch(t, queueNode("{key: t, effect: NoExecute}")+queueClass(seconds, "")))

		code, out, errs := clitest.Invoke(t, encodeIdle(t, cluster, cluster), "status", "--snapshot", "-")
		if code != 0 || strings.Contains(out, "of node queue-1 for only") != warns {
			t.Errorf("tolerationSeconds %s: exit status %d, want 0 and warning=%t:\n%s%s", seconds, code, warns, out, errs)
		}
	}
}
