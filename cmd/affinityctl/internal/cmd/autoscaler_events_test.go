package cmd_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

// No autoscaler runs in these tests. Written Events stand in for those of Karpenter and cluster-autoscaler.

const (
	inNodePool = "karpenter.sh/nodepool: general"
	noMachine  = "no machine suits"
)

func podEvent(pod, source, reason, message string, second int) string {
	return fmt.Sprintf(`{apiVersion: v1, kind: Event, metadata: {name: e%[5]d, namespace: shop}, source: {component: %[2]s}, reason: %[3]s,
  involvedObject: {apiVersion: v1, kind: Pod, name: %[1]s, uid: %[1]s}, message: %[4]q, lastTimestamp: '2026-01-01T00:00:0%[5]dZ'}`, pod, source, reason, message, second)
}

func karpenterPool(name, spec string) string {
	return "{apiVersion: karpenter.sh/v1, kind: NodePool, metadata: {name: " + name + "}, spec: {" + spec + "}}"
}

// queuedReplicas returns the node n1, and a ReplicaSet of the class web with the Pending Pods web-1 and web-2. They
// were injected with a label. If the node has that label too, the Pod web-0 fills it.
func queuedReplicas(label, nodeLabels string) string {
	const containers = "containers: [{name: a, image: a, resources: {requests: {cpu: 3}}}]"
	key, value, _ := strings.Cut(label, ": ")
	pod := func(name, node, status string) string {
		return fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {name: %s, namespace: shop, uid: %[1]s, labels: {app: web},
    annotations: {affinity.cozystack.io/injected: '{"classes": ["web"], "nodeSelector": {%q: %q}}'},
    ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web, uid: web, controller: true}]},
  spec: {nodeName: %q, nodeSelector: {%s}, %s}, status: {%s}}`, name, key, value, node, label, containers, status)
	}

	const pending = "phase: Pending, conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable, message: 1 Insufficient cpu}]"
	pods := []string{pod("web-1", "", pending), pod("web-2", "", pending)}
	if strings.Contains(nodeLabels, label) {
		pods = append(pods, pod("web-0", "n1", "phase: Running"))
	}

	return strings.Join(pods, "\n---\n") + fmt.Sprintf(`
---
{apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: web, namespace: shop, uid: web, annotations: {affinity.cozystack.io/class: web}},
  spec: {replicas: %d, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {%s}}}, status: {replicas: %[1]d}}
---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {%[3]s}},
  status: {allocatable: {cpu: 4, pods: 9}, conditions: [{type: Ready, status: 'True'}]}}`, len(pods), containers, nodeLabels)
}

func TestAutoscalerEvents_Status(t *testing.T) {
	t.Parallel()
	const (
		grows   = "scalesFromZero: true"
		inGroup = "pool: a"
		big     = "node.kubernetes.io/instance-type: big"
	)
	web := func(label, classSpec, nodeLabels string) string {
		return clitest.Class("web", "nodeSelector: {"+label+"}, "+classSpec) + "\n---\n" + queuedReplicas(label, nodeLabels)
	}
	full, empty := web(inNodePool, "", inNodePool), web(inNodePool, "", inGroup)
	pool := karpenterPool("general", "")
	exhausted := karpenterPool("general", "limits: {cpu: 0}, template: {metadata: {labels: {"+inGroup+"}}}")
	twoTerms := clitest.Class("web", grows+", nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: In, values: [a]}]}, {matchExpressions: [{key: group, operator: Exists}]}]")

	refusal := func(source, message string) string { return podEvent("web-1", source, "FailedScheduling", message, 5) }
	nomination := func(pod string, second int) string {
		return podEvent(pod, "karpenter", "Nominated", "on: nodeclaim/x", second)
	}
	refused := refusal("karpenter", noMachine)
	groupGrows := podEvent("web-1", "cluster-autoscaler", "TriggeredScaleUp", "the group grows", 2)
	noGroup := podEvent("web-1", "cluster-autoscaler", "NotTriggerScaleUp", "no group suits", 8)

	for _, tt := range []struct {
		name    string
		objects []string
		code    int
		want    string
	}{
		{"Karpenter refuses", []string{full, pool, refused}, 1, noMachine},
		{"in an empty class", []string{empty, pool, refused}, 1, noMachine},
		{"with scalesFromZero and unread NodePools", []string{web(inNodePool, grows, inNodePool), refused}, 1, noMachine},
		{"at the limit of an unread NodePool", []string{full, refusal("karpenter", "incompatible requirements, key a; over limits (NodePool=general)")}, 1, "over limits"},
		{"after the causes of many pools", []string{full, pool, refusal("karpenter", strings.Repeat("did not tolerate taint (taint=t:NoSchedule); ", 99)+noMachine)}, 1, noMachine},
		{"at the limit", []string{full, karpenterPool("general", "limits: {cpu: 4}"), refused}, 1, "cpu limit"},
		{"at the limit of a pool that the class does not name", []string{web(big, "", big+", "+inNodePool), exhausted, refused}, 1, "cpu limit"},
		{"EKS Auto Mode refuses", []string{full, pool, refusal("eks-auto-mode/compute", noMachine)}, 1, noMachine},
		{"the scheduler refuses", []string{full, pool, refusal("default-scheduler", noMachine)}, 0, "NodePool general may add"},
		{"GKE fails", []string{web(inGroup, grows, big), groupGrows, podEvent("web-1", "cluster-autoscaler", "FailedScaleUp", "no quota", 3)}, 1, "no quota"},

		{"nominated after a refusal", []string{full, pool, refused, nomination("web-1", 9)}, 0, "nodeclaim/x"},
		{"refused after a nomination", []string{full, pool, refused, nomination("web-1", 1)}, 1, noMachine},
		{"a sibling is nominated later", []string{full, pool, refused, nomination("web-2", 9)}, 0, "nodeclaim/x"},
		{"a sibling was nominated earlier", []string{full, pool, refused, nomination("web-2", 1)}, 1, noMachine},
		{"nominated for a fixed node", []string{full, pool, refused, podEvent("web-2", "karpenter", "Nominated", "on: node/n1", 9)}, 1, noMachine},

		{"only Karpenter serves it", []string{full, pool, nomination("web-1", 1), noGroup}, 0, "nodeclaim/x"},
		{"only cluster-autoscaler serves it", []string{full, pool, groupGrows, refused}, 0, "the group grows"},
		{"both refuse", []string{full, pool, refused, noGroup}, 1, noMachine},
		{"a group is at its maximum", []string{web(inGroup, grows, inGroup), pool, noGroup}, 1, "no group suits"},
		{"Karpenter refuses the Pod of a group", []string{web(inGroup, grows, inGroup), pool, refused}, 0, "has scalesFromZero"},

		{"a queue in a fixed pool", []string{web(inGroup, "", inGroup), noGroup}, 0, "Pending"},
		{"both refuse that queue", []string{web(inGroup, "", inGroup), pool, refused, noGroup}, 0, "Pending"},
		{"a queue in a static NodePool", []string{full, karpenterPool("general", "replicas: 1"), refused}, 0, "Pending"},

		{"scalesFromZero and the label of a NodePool", []string{web(inGroup, grows, big), exhausted}, 1, "cpu limit"},
		{"and a node from elsewhere", []string{web(inGroup, grows, inGroup), exhausted, refused}, 0, "has scalesFromZero"},
		{"and a term for an empty group", []string{twoTerms, queuedReplicas(inGroup, big), exhausted, refused}, 0, "has scalesFromZero"},
		{"and an unrelated NodePool", []string{web(big, grows, inGroup), karpenterPool("t", "template: {spec: {taints: [{key: t, effect: NoSchedule}]}}"), refused}, 0, "has scalesFromZero"},
		{"and a misspelled label", []string{web("karpenter.sh/capacitytype: spot", grows, inNodePool), pool}, 1, "there is no node in class"},
		{"the advice names its autoscaler", []string{web(inGroup, "", big)}, 1, "if cluster-autoscaler does that"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			out := expectReport(t, tt.objects, "", "status -n shop", tt.code, tt.want)
			if tt.code == 0 {
				return
			}

			out += expectReport(t, tt.objects, "", "status -n shop -o json", 1, "")
			out += expectReport(t, tt.objects, "", "audit -n shop -o json", 1, "")
			out += expectReport(t, tt.objects, "", "why replicaset/web -n shop", 0, tt.want)
			if strings.Contains(out, "AwaitingNodePool") || strings.Contains(out, "may add") {
				t.Errorf("a report promises a node: %s", out)
			}
		})
	}
}

// A tenant usually may not read Nodes, so only the scheduler's message shows that the Pod waits for room.
func TestAutoscalerEvents_QueueWithUnreadNodes(t *testing.T) {
	t.Parallel()
	replicas, _, _ := strings.Cut(queuedReplicas("pool: a", "pool: a"), "\n---\n{apiVersion: v1, kind: Node")
	refused := podEvent("web-1", "cluster-autoscaler", "NotTriggerScaleUp", "no group suits", 1)
	for spec, code := range map[string]int{"": 0, "scalesFromZero: true": 1} {
		expectReport(t, []string{replicas, refused, clitest.Class("web", "nodeSelector: {pool: a}, "+spec)}, "", "status -n shop", code, "")
	}
}

func TestAutoscalerEvents_CorrectedClass(t *testing.T) {
	t.Parallel()
	objects := []string{
		queuedReplicas(inNodePool, "pool: a"), karpenterPool("general", ""), karpenterPool("big", ""),
		podEvent("web-1", "karpenter", "FailedScheduling", noMachine, 1),
	}
	corrected := classOfPool("web", "big", "")

	out := expectReport(t, append(objects, classOfPool("web", "general", "")), corrected, "impact -f -", 0, "")
	out += expectReport(t, append(objects, corrected), "", "status -n shop", 1, "fix: delete the Pending Pods")
	if strings.Contains(out, noMachine) {
		t.Errorf("a report applies the refusal to the corrected class: %s", out)
	}
}

func TestAutoscalerEvents_Preview(t *testing.T) {
	t.Parallel()
	replicas := queuedReplicas(inNodePool, "pool: a")
	existingPod, _, _ := strings.Cut(replicas, "\n---\n")
	waiting := []string{replicas, karpenterPool("general", ""), classOfPool("web", "general", "")}
	refused := slices.Concat(waiting, []string{
		podEvent("web-1", "karpenter", "FailedScheduling", noMachine, 1), podEvent("web-2", "karpenter", "FailedScheduling", noMachine, 2),
	})

	const promise = "Karpenter may add one"
	for _, subject := range []string{"pod/web-1", "replicaset/web", "--pending", "-f -"} {
		expectReport(t, waiting, existingPod, "preview -n shop "+subject, 1, promise)
		if out := expectReport(t, refused, existingPod, "preview -n shop "+subject, 1, ""); strings.Contains(out, promise) {
			t.Errorf("preview %s promises a node after a refusal: %s", subject, out)
		}
	}

	newPod := strings.Replace(existingPod, "uid: web-1,", "", 1)
	expectReport(t, refused, newPod, "preview -f -", 1, promise)
}
