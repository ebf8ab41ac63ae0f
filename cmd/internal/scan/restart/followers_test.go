package restart

import (
	"fmt"
	"slices"
	"testing"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// web needs db in zone z1, where both run. The change removes the node "lost" from their pool.
func TestRun_NodeChangeIsBlamedOnlyForANewStallOfAFollower(t *testing.T) {
	node := func(name, pool, zone, disk string) string {
		return fmt.Sprintf(`{apiVersion: v1, kind: Node, metadata: {name: %s, labels: {pool: %s, zone: %s, disk: %s}}, status: {allocatable: {cpu: "4", pods: "9"}}}`, name, pool, zone, disk)
	}
	deployment := func(name, spec string) []string {
		spec += ", containers: [{name: main}]"
		return []string{
			fmt.Sprintf(`{apiVersion: apps/v1, kind: Deployment, metadata: {name: %s, namespace: shop, uid: %[1]s},
  spec: {replicas: 1, template: {metadata: {labels: {app: %[1]s}}, spec: {%s}}}, status: {replicas: 1}}`, name, spec),
			fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {name: %s, namespace: shop, uid: %[1]s-pod, labels: {app: %[1]s},
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: %[1]s, uid: %[1]s, controller: true}]}, spec: {nodeName: a1, %s}}`, name, spec),
		}
	}
	workloads := slices.Concat(
		deployment("db", `nodeSelector: {pool: a}, affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [
  {weight: 100, preference: {matchExpressions: [{key: disk, operator: In, values: [ssd]}]}}]}}`),
		deployment("web", `nodeSelector: {pool: a, zone: z1}, affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [
  {topologyKey: zone, labelSelector: {matchLabels: {app: db}}}]}}`),
	)

	// db prefers an SSD as strongly as the zone of web. Of the nodes that have one of the two, it gets an empty one.
	for _, tt := range []struct {
		name, lostZone, lostDisk, sparePool string
		want                                Phase
	}{
		{"it always stalled", "z2", "hdd", "b", Running},
		{"it sometimes stalled, and still does", "z1", "hdd", "a", Running},
		{"it sometimes stalled, and now always does", "z1", "hdd", "b", Pending},
		{"it never stalled, and now sometimes does", "z1", "ssd", "a", Unknown},
		{"it never stalled, and now always does", "z1", "ssd", "b", Pending},
	} {
		t.Run(tt.name, func(t *testing.T) {
			nodes := []string{
				node("a1", "a", "z1", "hdd"), node("a2", "a", "z2", "ssd"), node("spare", tt.sparePool, "z1", "hdd"), node("lost", "b", tt.lostZone, tt.lostDisk),
			}
			if got := predictAfter(t, "lost", map[string]string{"pool": "a"}, slices.Concat(nodes, workloads)...); got.Phase != tt.want {
				t.Errorf("got %+v, want the phase %d", got, tt.want)
			}
		})
	}
}

const nearDB = "affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone, labelSelector: {matchLabels: {app: db}}}]}}"

func nodeWith(name, labels string, cpus int) string {
	return fmt.Sprintf(`{apiVersion: v1, kind: Node, metadata: {name: %s, labels: {%s}}, status: {allocatable: {cpu: "%d", pods: "9"}}}`, name, labels, cpus)
}

// deploymentOn returns a Deployment and its only Pod, into which the server has injected a class that selects pool.
func deploymentOn(name, node, pool string, cpus int, selector, affinity string) []string {
	spec := fmt.Sprintf(`containers: [{name: main, resources: {requests: {cpu: "%d"}}}], %s`, cpus, affinity)
	return []string{
		fmt.Sprintf(`{apiVersion: apps/v1, kind: Deployment, metadata: {name: %s, namespace: shop, uid: %[1]s},
  spec: {replicas: 1, template: {metadata: {labels: {app: %[1]s}}, spec: {nodeSelector: {%s}, %s}}}, status: {replicas: 1}}`, name, selector, spec),
		fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {name: %s, namespace: shop, uid: %[1]s-pod, labels: {app: %[1]s},
  annotations: {affinity.cozystack.io/injected: '{"classes":["a"],"sources":{"a":"default"},"nodeSelector":{"pool":"%[3]s"}}'},
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: %[1]s, uid: %[1]s, controller: true}]},
  spec: {nodeName: %[2]s, nodeSelector: {pool: %[3]s, %s}, %s}}`, name, node, pool, selector, spec),
	}
}

// The rollout of db has always left zone z1, where web needs it. Now other has to move there too, and takes the room of the
// next Pod of web.
func TestRun_FollowerThatStalledBeforeCanStillLoseItsRoom(t *testing.T) {
	for cpus, lacksRoom := range map[int]bool{1: false, 2: true} {
		objects := slices.Concat(
			[]string{nodeWith("a1", "pool: a, zone: z1, disk: hdd", 6), nodeWith("a2", "pool: a, zone: z2", 4), nodeWith("lost", "pool: b, zone: z2, disk: hdd", 4)},
			deploymentOn("db", "a1", "a", 3, "", ""),
			deploymentOn("web", "a1", "a", 1, "zone: z1", nearDB),
			deploymentOn("other", "lost", "a", cpus, "disk: hdd", ""),
		)

		got := predictAfter(t, "lost", map[string]string{"pool": "a"}, objects...)
		warnsOfRoom := got.RoomDoubt != "" || got.Failure != nil && got.Failure.LacksOnlyRoom
		if warnsOfRoom != lacksRoom || (got.Phase == Running) == lacksRoom {
			t.Errorf("other requests %d CPUs: got %+v, want a lack of room: %t", cpus, got, lacksRoom)
		}
	}
}

// The change renames the pool in the class and on the nodes, and removes the only node of zone z1 that db fits.
func TestRun_StallBeforeTheChangeIsTestedWithTheOldClass(t *testing.T) {
	admitted := admitObjects(t, slices.Concat(
		[]string{nodeWith("a1", "pool: a, zone: z1", 3), nodeWith("a2", "pool: a, zone: z2", 4)},
		deploymentOn("web", "a1", "old", 0, "zone: z1", nearDB),
		deploymentOn("db", "a1", "old", 2, "", ""),
	)...)

	change := &inventory.Change{IsAfter: true}
	for _, after := range admitted.Cluster.Nodes() {
		before := after.DeepCopy()
		before.Labels["pool"] = "old"
		change.Nodes = append(change.Nodes, inventory.NodeChange{Before: before, After: after})
	}
	removed := change.Nodes[0].Before.DeepCopy()
	removed.Name = "removed"
	change.Nodes = append(change.Nodes, inventory.NodeChange{Before: removed})
	admitted.Cluster.Change = change

	web := slices.IndexFunc(admitted.Items, func(it *admit.Item) bool { return it.IsPod() && it.Object.Name == "web" })
	got := Run(Simulator{Admitted: admitted, Cache: &Cache{}, Lookups: loadedPlacement{}}).Of(admitted.Items[web])
	if got.Phase != Pending {
		t.Errorf("got %+v, want web to stay Pending", got)
	}
}
