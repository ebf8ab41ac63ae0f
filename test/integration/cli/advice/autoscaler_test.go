package advice_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

// No autoscaler runs here. A CRD without a schema stands in for Karpenter's, and the test writes the Events of
// the autoscalers.
const nodePoolCRD = `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: nodepools.karpenter.sh},
  spec: {group: karpenter.sh, scope: Cluster, names: {kind: NodePool, plural: nodepools}, versions: [
    {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}`

const podInEmptyClass = `{apiVersion: v1, kind: Pod, metadata: {name: app, labels: {app: app}, annotations: {affinity.cozystack.io/class: empty}},
  spec: {containers: [{name: app, image: app}]}}`

// awaitStatus waits until status has a finding with the reason and the text, and checks whether it reports a problem.
func (n *namespace) awaitStatus(reason, text string, wantProblem bool) {
	n.t.Helper()
	harness.Eventually(n.t, func() error {
		out, err := shell(n.t.Context(), admin, n.name, "affinityctl status -n $NS -o json", "")
		if !strings.Contains(string(out), reason) || !strings.Contains(string(out), text) || (err != nil) != wantProblem {
			return fmt.Errorf("want %s with %q, and a problem: %t; got %v\n%s", reason, text, wantProblem, err, out)
		}
		return nil
	})
}

const eventFormat = `{apiVersion: v1, kind: Event, metadata: {name: e%d}, lastTimestamp: "2026-01-01T00:00:0%[1]dZ",
  source: {component: %s}, type: Normal, reason: %s, message: %s,
  involvedObject: {apiVersion: v1, kind: Pod, namespace: $NS, name: app, uid: %q}}`

// recordEvent writes an Event about the Pod app.
func (n *namespace) recordEvent(second int, source, reason, message string) {
	n.t.Helper()
	n.run(admin, applyCommand, fmt.Sprintf(eventFormat, second, source, reason, message, n.pods("app")[0].UID))
}

// The test is not parallel, because other tests expect that the class stays empty.
func TestAutoscaler_NodePool(t *testing.T) {
	n := newNamespace(t, "node-pool")
	n.run(admin, applyCommand+" && kubectl wait --for=condition=Established crd/nodepools.karpenter.sh", nodePoolCRD)
	t.Cleanup(func() {
		if _, err := shell(context.Background(), admin, n.name, "kubectl delete crd nodepools.karpenter.sh", ""); err != nil {
			t.Error(err)
		}
	})

	n.run(admin, applyCommand, podInEmptyClass)
	n.awaitPods(1)
	n.run(admin, applyCommand, `{apiVersion: karpenter.sh/v1, kind: NodePool, metadata: {name: burst}, spec: {limits: {nodes: 0},
  template: {metadata: {labels: {pool: empty}}, spec: {requirements: [{key: example.com/generation, operator: Gte, values: ["3"]}]}}}}`)
	n.awaitStatus("PendingInClass", "raise spec.limits.nodes of NodePool burst", true)

	n.run(admin, `kubectl patch nodepool burst --type=merge -p '{"spec":{"limits":{"nodes":1}}}'`, "")
	n.awaitStatus("AwaitingNodePool", "NodePool burst may add one", false)

	for i, source := range []string{"karpenter", "eks-auto-mode/compute"} {
		n.recordEvent(i, source, "FailedScheduling", "refused by "+source)
		n.awaitStatus("PendingInClass", "refused by "+source, true)
	}

	n.run(admin, `kubectl patch nodepool burst --type=merge -p '{"status":{"conditions":[{"type":"Ready","status":"False"}]}}'`, "")
	n.awaitStatus("PendingInClass", "NodePool burst is not ready", true)
}

func TestAutoscaler_Events(t *testing.T) {
	n := newNamespace(t, "scale-up")
	n.run(admin, applyCommand, podInEmptyClass)
	n.awaitPods(1)

	n.recordEvent(1, "cluster-autoscaler", "TriggeredScaleUp", "a node is coming")
	n.awaitStatus("AwaitingNodePool", "a node is coming", false)
	n.recordEvent(2, "cluster-autoscaler", "NotTriggerScaleUp", "the group is at its maximum")
	n.awaitStatus("PendingInClass", "the group is at its maximum", true)
}
