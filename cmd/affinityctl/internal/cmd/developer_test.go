package cmd_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

const (
	namesBatch   = "affinity.cozystack.io/class: batch"
	selectsBatch = "nodeSelector: {karpenter.sh/nodepool: batch}"
	batchTaints  = "[{key: batch, effect: NoSchedule}]"
)

// batchPool has a plain node, a tainted one with the class batch, and the namespace shop in warn mode.
func batchPool(classSpec string, objects ...string) string {
	return "---\n" + namespace("shop", `affinity.cozystack.io/enforce: warn, affinity.cozystack.io/inject: "true"`, "") + strings.Join(append(objects,
		zonalNode("plain", "a", ""), zonalNode("batch", "a", "taints: "+batchTaints), classOfPool("batch", "batch", "tolerations: "+batchTaints+", "+classSpec)), "\n---\n")
}

// setWithPod returns the StatefulSet app and its Pod, which is Pending unless podSpec names a node.
func setWithPod(annotations, templateSpec, podAnnotations, podSpec string) string {
	status := `{phase: Pending, conditions: [{type: PodScheduled, status: "False", reason: Unschedulable, message: "1 node(s) had untolerated taint(s)."}]}`
	if strings.Contains(podSpec, "nodeName") {
		status = "{phase: Running}"
	}
	return clitest.Object("apps/v1", "StatefulSet", "app", "annotations: {"+annotations+"}", "spec: {template: {spec: {containers: [{name: a}], "+templateSpec+"}}}, status: {replicas: 1}") + "\n---\n" +
		clitest.Object("v1", "Pod", "app-0", "annotations: {"+podAnnotations+"}, "+clitest.OwnedBy("apps/v1", "StatefulSet", "app"), "spec: {containers: [{name: a}], "+podSpec+"}, status: "+status)
}

func TestWhy_WithoutNodes(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ class, workload, want, absent string }{
		"class named later":                {"", setWithPod(namesBatch, "", "", "nodeName: plain-a"), "fix: decide whether to restart it", "rollout restart"},
		"may be outside its class":         {"", setWithPod(namesBatch, "", "", "nodeName: plain-a"), "it may have Pods outside its class (OutsideClass)", "needs attention"},
		"selects a pool":                   {"", setWithPod("", selectsBatch, "", selectsBatch), "fix: choose a class (batch)", "satisfies all"},
		"selects the pool of another team": {"exclusive: {taints: " + batchTaints + ", namespaces: [ml]}", setWithPod("", selectsBatch, "", selectsBatch), "send this command", "(batch)"},
		"selects no pool":                  {"", setWithPod("", "", "", ""), "fix: send this command", "(batch)"},
		"misspelled class":                 {"", setWithPod("affinity.cozystack.io/class: bacth", selectsBatch, "", selectsBatch), "class=batch on StatefulSet app, and delete the Pending Pods", "  fix: send"},
		"key of a namespace":               {"", setWithPod("affinity.cozystack.io/default-class: batch", selectsBatch, "", selectsBatch), "replace it with the annotation affinity.cozystack.io/class, and delete", "  fix: send"},
	} {
		cluster := apiserver.New(t, batchPool(tt.class, tt.workload))
		cluster.Forbid("nodes")
		code, out, errs := clitest.Invoke(t, "", "why", "statefulset/app", "--kubeconfig", cluster.Kubeconfig(t, "shop"), "--cache-dir", t.TempDir())
		if code != 0 || !strings.Contains(out, tt.want) || strings.Contains(out, tt.absent) {
			t.Errorf("%s: exit status %d, want %q without %q:\n%s%s", name, code, tt.want, tt.absent, out, errs)
		}
	}
}

func TestWhy_AnotherWebhookRemovedTheInjection(t *testing.T) {
	t.Parallel()
	const record = `affinity.cozystack.io/injected: '{"classes":["batch"],"nodeSelector":{"karpenter.sh/nodepool":"batch"},"tolerations":[{"key":"batch","effect":"NoSchedule"}]}'`
	for podSpec, want := range map[string]string{
		selectsBatch:                  "toleration of batch",
		"tolerations: " + batchTaints: "nodeSelector",
		"nodeName: plain-a, tolerations: " + batchTaints: "nodeSelector",
	} {
		_, out, errs := clitest.Invoke(t, batchPool("", setWithPod(namesBatch, "", record, podSpec)), strings.Fields("why statefulset/app -n shop --snapshot -")...)
		if !strings.Contains(out, "another webhook removed its injected "+want) || strings.Contains(out, "delete") || strings.Contains(out, "restart it") {
			t.Errorf("with %s, want the removal and no replacement:\n%s%s", podSpec, out, errs)
		}
	}
}

func TestStatus_ReportsDenialsOfAVirtualCluster(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"Service", "Pod"} {
		for reason, want := range map[string]bool{"FenceBroken": true, "ClassNotAllowed": true, "ClassNotFound": true, "OwnerUnreadable": false} {
			event := clitest.Object("v1", "Event", "denial", "labels: {}", fmt.Sprintf(
				"involvedObject: {apiVersion: v1, kind: %s, name: tenant}, source: {component: affinity-webhook}, type: Warning, reason: %s, message: denied, lastTimestamp: %q",
				kind, reason, time.Now().Format(time.RFC3339)))
			code, out, errs := clitest.Invoke(t, batchPool("", event), "status", "--snapshot", "-")
			leads := want && kind != "Pod" // nothing shows that a Pod without an owner is still wanted
			note := "\nNote: " + kind + " shop/tenant"
			if code != 0 || strings.HasPrefix(out, "Pods were denied recently") != leads || strings.Contains(out, "\n"+note) != leads || strings.Contains(out, note) != want {
				t.Errorf("%s on a %s: exit status %d, want it reported first: %t\n%s%s", reason, kind, code, want, out, errs)
			}
		}
	}
}

func TestStatus_WaitingRolloutMissesNoPods(t *testing.T) {
	t.Parallel()
	for status, want := range map[string]bool{"replicas: 4, updatedReplicas: 1": false, "replicas: 1, updatedReplicas: 1": true} {
		deployment := clitest.Object("apps/v1", "Deployment", "app", "annotations: {affinity.cozystack.io/class: absent}", "spec: {replicas: 3, template: {spec: {containers: [{name: a}]}}}, status: {"+status+"}")
		_, out, errs := clitest.Invoke(t, batchPool("", deployment), "status", "--snapshot", "-")
		if !strings.Contains(out, "Deployment shop/app") || strings.Contains(out, "is missing") != want {
			t.Errorf("with %s, want missing Pods: %t\n%s%s", status, want, out, errs)
		}
	}
}

func TestWhy_HealthyWorkloadWithoutNodesHasNoFaultInItsHeading(t *testing.T) {
	t.Parallel()
	cluster := apiserver.New(t, batchPool("", setWithPod("", "", "", "nodeName: plain-a")))
	cluster.Forbid("nodes")

	code, out, errs := clitest.Invoke(t, "", "why", "statefulset/app", "--kubeconfig", cluster.Kubeconfig(t, "shop"), "--cache-dir", t.TempDir())
	heading, rest, _ := strings.Cut(out, "\n")
	if code != 0 || !strings.HasSuffix(heading, ": new Pods would be admitted") || !strings.Contains(rest, "not checked") {
		t.Errorf("exit status %d, want what was not checked only below the heading:\n%s%s", code, out, errs)
	}
}

func TestStatus_AdvisesCheckingATaintWithoutNodes(t *testing.T) {
	t.Parallel()
	const class = "{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: gpu, generation: 1},\n" +
		"  spec: {nodeSelector: {pool: gpu}, tolerations: " + batchTaints + ", exclusive: {taints: " + batchTaints + ", namespaces: [shop]}},\n" +
		"  status: {nodes: {matching: 1, ready: 1, untainted: 1}, conditions: [{type: Ready, status: 'True', observedGeneration: 1}]}}"
	const want = `[.checks[].findings[]? | select(.reason == "NodesUntainted") | .fixes[0].text | test("check the effect first")] == [true]`
	clitest.ExpectJSON(t, namespace("shop", injecting, "")+class, 1, want, "status", "-A", "--snapshot", "-")
}
