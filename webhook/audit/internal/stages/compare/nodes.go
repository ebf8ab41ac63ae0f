package compare

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
)

// This file predicts what a change of Nodes does to the Pods that run on them.

// describeLoss returns the fields Evicted and Mismatch of a Pod's Stand after a change.
func describeLoss(c *inventory.Cluster, it *admit.Item) (evicted, mismatch string) {
	at := slices.IndexFunc(c.Change.Nodes, func(node inventory.NodeChange) bool { return node.Before != nil && node.Before.Name == it.Node })
	if at < 0 || !c.Change.Applied || !it.IsPod() {
		return "", ""
	}
	before, after, pod := c.Change.Nodes[at].Before, c.Node(it.Node), it.ExistingPod()
	isBare := podrequest.ControllerKind(it.Request) == nil
	switch {
	case after != nil:
		evicted = describeEviction(pod, before, after)
	case isBare: // the restart stage covers the Pods that are replaced
		evicted = "node " + it.Node + " is deleted"
	}
	if evicted != "" && isBare {
		evicted += ", and no controller recreates the Pod"
	}
	if after == nil || it.Before != nil { // an applied template replaces the Pod
		return evicted, ""
	}
	required := nodeaffinity.GetRequiredNodeAffinity(pod)
	matched, _ := required.Match(before) // invalid terms match no node
	matches, _ := required.Match(after)
	if matched && !matches {
		result := "the Pod may fail when the kubelet next restarts"
		if it.Deleted {
			result = "the DaemonSet deletes the Pod"
		}
		pod.Spec.NodeName = ""
		mismatch = fmt.Sprintf("node %s would no longer match the running Pod's %s, so %s", it.Node, constraints.Describe(pod), result)
	}
	return evicted, mismatch
}

// describeEviction names a new NoExecute taint that a Pod does not tolerate for good, or returns "".
func describeEviction(pod *corev1.Pod, before, after *corev1.Node) (delayed string) {
	if _, isStatic := pod.Annotations[lineage.AnnotationMirrorPod]; isStatic {
		return ""
	}
	for _, taint := range after.Spec.Taints {
		evicts, seconds := constraints.Evicts(&taint, pod.Spec.Tolerations)
		if !evicts || constraints.HasTaint(before, taint.ToString()) {
			continue
		}
		text := fmt.Sprintf("the taint %s on node %s evicts it", taint.ToString(), after.Name)
		if seconds == nil {
			return text
		}
		delayed = cmp.Or(delayed, fmt.Sprintf("%s after %d seconds", text, *seconds))
	}
	return delayed
}
