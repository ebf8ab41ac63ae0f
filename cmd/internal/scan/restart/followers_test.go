package restart

import (
	"fmt"
	"slices"
	"testing"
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
