package compare

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
)

// This file predicts what a change of Nodes does to the Pods that run on them.

// describeLoss describes how a change of its node harms a running Pod. evicted says what removes the Pod, and
// mismatch says that the node no longer matches its constraints. Each is empty if that does not happen.
func describeLoss(c *inventory.Cluster, it *admit.Item) (evicted, mismatch string) {
	isOwnNode := func(node inventory.NodeChange) bool { return node.Before != nil && node.Before.Name == it.Node }
	at := slices.IndexFunc(c.Change.Nodes, isOwnNode)
	if at < 0 || !c.IsAfterChange() || !it.IsPod() {
		return "", ""
	}

	const notRecreated = ", and no controller recreates the Pod"
	isBare := podrequest.ControllerKind(it.Request) == nil
	before, after := c.Change.Nodes[at].Before, c.Node(it.Node)
	nodeIsDeleted := after == nil
	if nodeIsDeleted {
		if isBare {
			return "node " + it.Node + " is deleted" + notRecreated, ""
		}
		return "", "" // the restart stage covers the Pods that are replaced
	}

	if !it.IsStatic() {
		evicted = describeEviction(it.ExistingPod(), before, after)
	}
	if evicted != "" && isBare {
		evicted += notRecreated
	}

	// If the change also applies a new template, the Pod is replaced, and its old constraints no longer matter.
	if it.IsReplacedByChange() {
		return evicted, ""
	}
	return evicted, describeMismatch(it, before, after)
}

// describeMismatch describes a node that stops matching the constraints of a Pod that runs on it, or returns "".
func describeMismatch(it *admit.Item, before, after *corev1.Node) string {
	pod := it.ExistingPod()
	matches := constraints.NewMatcher(pod)
	if !matches(before) || matches(after) {
		return ""
	}

	pod.Spec.NodeName = "" // so that Describe leaves it out; pod is a copy
	return fmt.Sprintf("node %s would no longer match the running Pod's %s, so the Pod may fail when the kubelet next restarts", it.Node, constraints.Describe(pod))
}

// describeEviction names a new NoExecute taint that a Pod does not tolerate indefinitely, or returns "". It prefers
// a taint that evicts the Pod at once.
func describeEviction(pod *corev1.Pod, before, after *corev1.Node) string {
	var delayed string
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

// isOnDeletedNode reports whether the change deletes the node of a Pod. The Pods of DaemonSets and static Pods do
// not count, because they are not replaced on another node.
func isOnDeletedNode(c *inventory.Cluster, it *admit.Item) bool {
	losesNode := it.IsPod() && c.Node(it.Node) == nil && c.NodeBeforeChange(it.Node) != nil
	return losesNode && !it.IsDaemonPod() && !it.IsStatic()
}
