package constraints

import (
	"context"
	"slices"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	schedulinghelpers "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
)

// enableComparisonOperators is true because the API server accepts the toleration operators Gt and Lt only in a
// cluster where they work. Ignoring them would hide the Pods that a DaemonSet has on tainted nodes.
const enableComparisonOperators = true

// NodeAccepts reports whether the labels and taints of a node suit a new Pod.
func NodeAccepts(node *corev1.Node, tolerations []corev1.Toleration, required nodeaffinity.RequiredNodeAffinity) bool {
	taints := node.Spec.Taints
	if node.Spec.Unschedulable {
		taints = append(slices.Clip(taints), corev1.Taint{Key: corev1.TaintNodeUnschedulable, Effect: corev1.TaintEffectNoSchedule})
	}

	matches, _ := required.Match(node) // invalid terms match no node
	return matches && toleratesAll(taints, tolerations)
}

// Untolerated returns the taints that keep a new Pod with the given tolerations off a node.
func Untolerated(node *corev1.Node, tolerations []corev1.Toleration) []corev1.Taint {
	return slices.DeleteFunc(slices.Clone(node.Spec.Taints), func(t corev1.Taint) bool {
		return toleratesAll([]corev1.Taint{t}, tolerations)
	})
}

// toleratesAll reports whether the tolerations match every taint that keeps new Pods off a node.
func toleratesAll(taints []corev1.Taint, tolerations []corev1.Toleration) bool {
	blocks := func(t *corev1.Taint) bool { return t.Effect != corev1.TaintEffectPreferNoSchedule }
	_, untolerated := schedulinghelpers.FindMatchingUntoleratedTaint(logr.Discard(), taints, tolerations, blocks, enableComparisonOperators)
	return !untolerated
}

// DaemonNodes returns those of the nodes for which the DaemonSet controller creates a Pod. It imitates
// NodeShouldRunDaemonPod in Kubernetes v1.37 (pkg/controller/daemon). The result is incomplete if ctx is cancelled.
func DaemonNodes(ctx context.Context, template *corev1.Pod, nodes []*corev1.Node) (chosen []*corev1.Node) {
	required := nodeaffinity.GetRequiredNodeAffinity(template)
	for _, node := range nodes {
		if ctx.Err() != nil {
			break
		}

		nameAllows := template.Spec.NodeName == "" || template.Spec.NodeName == node.Name
		matches, _ := required.Match(node) // invalid terms match no node
		if nameAllows && matches && toleratesAll(node.Spec.Taints, template.Spec.Tolerations) {
			chosen = append(chosen, node)
		}
	}
	return chosen
}

// HasTaint reports whether a node has the taint key=value:Effect.
func HasTaint(node *corev1.Node, taint string) bool {
	return slices.ContainsFunc(node.Spec.Taints, func(t corev1.Taint) bool { return t.ToString() == taint })
}

// Evicts reports whether a taint evicts a running Pod. If the Pod tolerates the taint for a limited time, Evicts also
// returns that time.
func Evicts(taint *corev1.Taint, tolerations []corev1.Toleration) (evicts bool, afterSeconds *int64) {
	if taint.Effect != corev1.TaintEffectNoExecute {
		return false, nil
	}
	for _, toleration := range tolerations { // the eviction controller uses the first that matches
		if toleration.ToleratesTaint(logr.Discard(), taint, enableComparisonOperators) {
			isTemporary := toleration.TolerationSeconds != nil
			return isTemporary, toleration.TolerationSeconds
		}
	}
	return true, nil
}
