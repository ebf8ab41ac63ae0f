package surge

import (
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// Candidate is the node to be drained, with its Pods.
type Candidate struct {
	Node *v1.Node
	Pods []*v1.Pod
	// Replacements determine the size of the placeholder. The field may be nil.
	Replacements Replacements
}

// Reschedulable returns the Pods that must move, sorted by namespace and name. It excludes
// DaemonSet Pods, mirror Pods and finished Pods.
func (c *Candidate) Reschedulable() []*v1.Pod {
	var leaving []*v1.Pod
	for _, pod := range c.Pods {
		if !isFinished(pod) && !isNodeLocal(pod) {
			leaving = append(leaving, pod)
		}
	}
	slices.SortFunc(leaving, func(a, b *v1.Pod) int { return compareKeys(keyOf(a), keyOf(b)) })
	return leaving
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

// isNodeLocal reports whether the Pod is a DaemonSet Pod or the mirror of a static Pod.
func isNodeLocal(pod *v1.Pod) bool {
	_, mirror := pod.Annotations[v1.MirrorPodAnnotationKey]
	return mirror || isDaemonSetPod(pod)
}
