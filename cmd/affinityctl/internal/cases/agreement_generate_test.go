package cases_test

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

// This file generates small clusters whose workloads are denied, Pending, outside their class or all right.

func pick(rng *rand.Rand, from ...string) string { return from[rng.IntN(len(from))] }

// generateSnapshot returns the zones dc1 and dc2 with a class each, and two workloads in the namespace shop.
func generateSnapshot(rng *rand.Rand) string {
	labels := pick(rng, "", "affinity.cozystack.io/enforce: warn", clitest.Denying, clitest.Injecting, clitest.Injecting,
		"affinity.cozystack.io/enforce: audit, affinity.cozystack.io/inject: 'true'")
	annotations := pick(rng, "", "affinity.cozystack.io/default-class: dc1", "affinity.cozystack.io/default-class: dc2", "affinity.cozystack.io/allowed-classes: dc1")

	objects := []string{
		fmt.Sprintf("{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {%s}, annotations: {%s}}}", labels, annotations),
		clitest.Class("dc1", "nodeSelector: {zone: dc1}"),
		clitest.Class("dc2", "nodeSelector: {zone: dc2}, "+pick(rng, "", "tolerations: [{key: special, operator: Exists}]")),
		generateNode(rng, "n1", "dc1", ""),
		generateNode(rng, "n2", "dc2", pick(rng, "", "taints: [{key: special, effect: NoSchedule}]")),
		generateNode(rng, "n3", pick(rng, "dc1", "dc2", "dc3"), pick(rng, "", "", "unschedulable: true")),
		clitest.VolumeIn(pick(rng, "dc1", "dc2")),
	}
	objects = append(objects, generateWorkload(rng, "db", "StatefulSet")...)
	objects = append(objects, generateWorkload(rng, "web", pick(rng, "Deployment", "Deployment", "DaemonSet"))...)
	return "---\n" + strings.Join(objects, "\n---\n")
}

func generateNode(rng *rand.Rand, name, zone, spec string) string {
	return fmt.Sprintf(`{apiVersion: v1, kind: Node, metadata: {name: %s, labels: {kubernetes.io/hostname: %[1]s, zone: %s}}, spec: {%s},
  status: {allocatable: {cpu: "%d", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}}`, name, zone, spec, 2+rng.IntN(3))
}

// generateWorkload returns a workload and its Pods, some of which may be missing or Pending.
func generateWorkload(rng *rand.Rand, name, kind string) []string {
	spec := fmt.Sprintf("containers: [{name: c, image: i, resources: {requests: {cpu: %s}}}], %s", pick(rng, "100m", "1", "2"), pick(rng,
		"restartPolicy: Always", "restartPolicy: Always", "nodeSelector: {zone: dc1}", "nodeSelector: {zone: dc2}",
		"affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: "+name+"}}}]}}"))
	replicas := rng.IntN(3)
	if kind == "StatefulSet" && rng.IntN(2) == 0 {
		spec += ", " + clitest.MountsData
		replicas = 1
	}

	pods := max(0, replicas-rng.IntN(4)/3)
	fields := fmt.Sprintf("spec: {replicas: %d, selector: {matchLabels: {app: %s}}, template: {metadata: {labels: {app: %[2]s}}, spec: {%s}}}, status: {replicas: %d}", replicas, name, spec, pods)
	if kind == "DaemonSet" {
		fields = fmt.Sprintf("spec: {selector: {matchLabels: {app: %s}}, template: {metadata: {labels: {app: %[1]s}}, spec: {%s}}}", name, spec)
	}

	class := pick(rng, "", "", "annotations: {affinity.cozystack.io/class: dc1}", "annotations: {affinity.cozystack.io/class: dc2}")
	objects := []string{clitest.Object("apps/v1", kind, name, class, fields)}
	owner := clitest.OwnedBy("apps/v1", kind, name)
	if kind == "Deployment" {
		objects = append(objects, clitest.Object("apps/v1", "ReplicaSet", name+"-1", owner, fields))
		owner = clitest.OwnedBy("apps/v1", "ReplicaSet", name+"-1")
	}

	for n := range pods {
		placed := fmt.Sprintf("spec: {nodeName: %s, %s}, status: {phase: Running}", pick(rng, "n1", "n2", "n3"), spec)
		if kind != "DaemonSet" && rng.IntN(5) == 0 {
			placed = "spec: {" + spec + "}, status: {phase: Pending, conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable, message: no nodes are available}]}"
		}
		objects = append(objects, clitest.Object("v1", "Pod", fmt.Sprint(name, "-", n), "labels: {app: "+name+"}, "+owner, placed))
	}
	return objects
}
