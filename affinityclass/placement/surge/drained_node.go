package surge

import (
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// Candidate is the node to be drained, with its Pods.
type Candidate struct {
	Node *v1.Node
	Pods []*v1.Pod
	// Replacements determine the size of the placeholder. The field may be nil.
	Replacements Replacements
}

// Reschedulable returns the Pods that must move, sorted by namespace and name. It excludes per-node
// Pods, mirror Pods, finished Pods and Pods that are not replaced.
func (c *Candidate) Reschedulable() []*v1.Pod { return c.evicted(c.needsAnotherNode) }

// Unreplaced returns the Pods that a drain evicts and that need no place on another node, sorted by
// namespace and name. They include the per-node Pods of controllers other than apps DaemonSets.
func (c *Candidate) Unreplaced() []*v1.Pod {
	return c.evicted(func(pod *v1.Pod) bool { return !c.needsAnotherNode(pod) })
}

// needsAnotherNode reports whether an evicted Pod gets a replacement that must be scheduled elsewhere.
func (c *Candidate) needsAnotherNode(pod *v1.Pod) bool {
	return !isPerNodePod(pod) && !c.Replacements.isNotReplaced(pod)
}

// evicted returns the Pods that kubectl drain evicts and that include selects, sorted by namespace and name.
func (c *Candidate) evicted(include func(*v1.Pod) bool) []*v1.Pod {
	var pods []*v1.Pod
	for _, pod := range c.Pods {
		if isFinished(pod) || isMirrorPod(pod) || isDaemonSetPod(pod) {
			continue
		}
		if include(pod) {
			pods = append(pods, pod)
		}
	}
	slices.SortFunc(pods, func(a, b *v1.Pod) int { return compareKeys(keyOf(a), keyOf(b)) })
	return pods
}

// drainRequests returns the total requests of the Pods that replace the reschedulable ones.
func (c *Candidate) drainRequests() placement.Amounts {
	sum := placement.Amounts{}
	for _, pod := range c.Reschedulable() {
		sum.Add(placement.Requests(c.Replacements.pod(pod)))
	}
	return sum
}

// reservableResources returns the node's allocatable resources minus its DaemonSet and static Pods.
// An empty node of the same type has room for exactly that much.
func (c *Candidate) reservableResources() placement.Amounts {
	left := placement.Allocatable(c.Node)
	for name, amount := range nodeOverhead(c.Pods) {
		left[name] -= amount
	}
	return left
}

// nodeOverhead returns the total requests of the running DaemonSet and static Pods in the list.
func nodeOverhead(pods []*v1.Pod) placement.Amounts {
	sum := placement.Amounts{}
	for _, pod := range pods {
		if isNodeLocal(pod) && !isFinished(pod) {
			sum.Add(placement.InUse(pod))
		}
	}
	return sum
}

func isFinished(pod *v1.Pod) bool {
	return pod.Status.Phase == v1.PodSucceeded || pod.Status.Phase == v1.PodFailed
}

// isDaemonSetPod reports whether an apps DaemonSet controls the Pod. A kind with that name in
// another group need not run one Pod per node.
func isDaemonSetPod(pod *v1.Pod) bool {
	owner := metav1.GetControllerOfNoCopy(pod)
	return owner != nil && owner.Kind == "DaemonSet" && strings.HasPrefix(owner.APIVersion, "apps/")
}

// isPerNodePod reports whether a controller made the Pod for its node alone. A replica whose template
// names the node is not such a Pod: its workload would lack it after a drain.
func isPerNodePod(pod *v1.Pod) bool {
	owner := metav1.GetControllerOfNoCopy(pod)
	replicaControllers := []string{"ReplicaSet", "ReplicationController", "StatefulSet", "CloneSet", "Job"}
	if owner == nil || slices.Contains(replicaControllers, owner.Kind) {
		return false
	}

	switch schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind).GroupKind().String() {
	case "DaemonSet.apps.kruise.io", "BroadcastJob.apps.kruise.io", "ExtendedDaemonSetReplicaSet.datadoghq.com", "InstanceManager.longhorn.io":
		return true // they can set spec.nodeName, which on a running Pod looks like the scheduler's choice
	}

	// Other per-node controllers pin their Pods with node affinity, as the DaemonSet controller does.
	return len(affinityclass.PinnedNodes(&v1.PodSpec{Affinity: pod.Spec.Affinity})) == 1
}

func isMirrorPod(pod *v1.Pod) bool {
	_, mirror := pod.Annotations[v1.MirrorPodAnnotationKey]
	return mirror
}

// isNodeLocal reports whether the Pod belongs to its node, so that it never moves.
func isNodeLocal(pod *v1.Pod) bool {
	return isMirrorPod(pod) || isDaemonSetPod(pod) || isPerNodePod(pod)
}
