package constraints

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass/taints"
)

// NewMatcher returns a function that reports whether a node matches the nodeSelector and the required node affinity of
// a Pod. Invalid terms match no node.
func NewMatcher(pod *corev1.Pod) func(*corev1.Node) bool {
	required := nodeaffinity.GetRequiredNodeAffinity(pod)
	return func(node *corev1.Node) bool {
		matches, _ := required.Match(node)
		return matches
	}
}

// NodeAccepts reports whether the labels and taints of a node suit a new Pod.
func NodeAccepts(node *corev1.Node, tolerations []corev1.Toleration, required nodeaffinity.RequiredNodeAffinity) bool {
	all := node.Spec.Taints
	if node.Spec.Unschedulable {
		all = append(slices.Clip(all), corev1.Taint{Key: corev1.TaintNodeUnschedulable, Effect: corev1.TaintEffectNoSchedule})
	}

	matches, _ := required.Match(node) // invalid terms match no node
	return matches && toleratesAll(all, tolerations)
}

// Untolerated returns the taints that keep a new Pod with the given tolerations off a node.
func Untolerated(node *corev1.Node, tolerations []corev1.Toleration) []corev1.Taint {
	return slices.DeleteFunc(slices.Clone(node.Spec.Taints), func(t corev1.Taint) bool {
		return toleratesAll([]corev1.Taint{t}, tolerations)
	})
}

// ToleratesLastingTaints reports whether only transient taints, such as that of a cordon, can keep a new Pod off a node.
func ToleratesLastingTaints(pod *corev1.Pod, node *corev1.Node) bool {
	return !slices.ContainsFunc(Untolerated(node, pod.Spec.Tolerations), func(t corev1.Taint) bool { return !taints.IsTransient(t.Key) })
}

// toleratesAll reports whether the tolerations match every taint that keeps new Pods off a node.
func toleratesAll(all []corev1.Taint, tolerations []corev1.Toleration) bool {
	for i := range all {
		if all[i].Effect != corev1.TaintEffectPreferNoSchedule && !taints.IsTolerated(&all[i], tolerations...) {
			return false
		}
	}
	return true
}

// DaemonNodes returns those of the nodes for which the DaemonSet controller creates a Pod. It imitates
// NodeShouldRunDaemonPod in Kubernetes v1.37 (pkg/controller/daemon). The result is incomplete if ctx is cancelled.
func DaemonNodes(ctx context.Context, template *corev1.Pod, nodes []*corev1.Node) (chosen []*corev1.Node) {
	matches := NewMatcher(template)
	for _, node := range nodes {
		if ctx.Err() != nil {
			break
		}

		nameAllows := template.Spec.NodeName == "" || template.Spec.NodeName == node.Name
		if nameAllows && matches(node) && toleratesAll(node.Spec.Taints, template.Spec.Tolerations) {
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
		if taints.IsTolerated(taint, toleration) {
			isTemporary := toleration.TolerationSeconds != nil
			return isTemporary, toleration.TolerationSeconds
		}
	}
	return true, nil
}
