package restart

import (
	"fmt"
	"slices"
	"testing"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

const zonalNode = `{apiVersion: v1, kind: Node, metadata: {name: %s, labels: {pool: %s, zone: z1}}, status: {allocatable: {cpu: "4", pods: "9"}}}`

// predictAfter returns the prediction for the Pod web, after a change that has edited the labels of a node. undo
// restores the labels that the node had before.
func predictAfter(t *testing.T, node string, undo map[string]string, objects ...string) Prediction {
	t.Helper()
	admitted := admitObjects(t, objects...)
	after := admitted.Cluster.Node(node)
	before := after.DeepCopy()
	for key, value := range undo {
		before.Labels[key] = value
	}
	admitted.Cluster.Change = &inventory.Change{IsAfter: true, Nodes: []inventory.NodeChange{{Before: before, After: after}}}

	web := slices.IndexFunc(admitted.Items, func(it *admit.Item) bool { return it.IsPod() && it.Object.Name == "web" })
	return Run(Simulator{Admitted: admitted, Cache: &Cache{}, Lookups: loadedPlacement{}}).Of(admitted.Items[web])
}

// The pool loses a node on which web does not run. Its rollout happens at some later time, when the victim may find room.
func TestRun_RolloutThatIsNotDueStrandsNoVictim(t *testing.T) {
	deployment := func(name string, priority int) []string {
		spec := fmt.Sprintf(`nodeSelector: {pool: a}, priority: %d, containers: [{name: main, resources: {requests: {cpu: "2"}}}]`, priority)
		return []string{
			fmt.Sprintf(`{apiVersion: apps/v1, kind: Deployment, metadata: {name: %s, namespace: shop, uid: %[1]s}, spec: {replicas: 1, template: {spec: {%s}}}, status: {replicas: 1}}`, name, spec),
			fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {name: %s, namespace: shop, uid: %[1]s-pod,
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: %[1]s, uid: %[1]s, controller: true}]}, spec: {nodeName: a1, %s}}`, name, spec),
		}
	}
	nodes := []string{fmt.Sprintf(zonalNode, "a1", "a"), fmt.Sprintf(zonalNode, "b", "b")}

	got := predictAfter(t, "b", map[string]string{"pool": "a"}, slices.Concat(deployment("web", 100), deployment("low", 0), nodes)...)
	if len(got.Victims) == 0 || got.Harm == VictimsLackRoom || got.Harm == VictimsAreLost {
		t.Errorf("got %+v, want a preemption whose victims are not known to stay Pending", got)
	}
}
