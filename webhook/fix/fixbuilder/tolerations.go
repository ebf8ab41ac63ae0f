package fixbuilder

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// SharedTaints returns the taints that all nodes of a class have. A fix may tolerate them, because the class has no
// node without them. Any other taint sets some of its nodes apart for other Pods.
func SharedTaints(nodes []*corev1.Node, isInClass func(*corev1.Node) bool) []corev1.Taint {
	first := slices.IndexFunc(nodes, isInClass)
	if first < 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(nodes[first].Spec.Taints), func(taint corev1.Taint) bool {
		isSame := func(t corev1.Taint) bool { return t.MatchTaint(&taint) && t.Value == taint.Value }
		return slices.ContainsFunc(nodes, func(node *corev1.Node) bool { return !slices.ContainsFunc(node.Spec.Taints, isSame) && isInClass(node) })
	})
}

// Tolerations returns an exact toleration for each taint.
func Tolerations(tolerated []corev1.Taint) (tolerations []corev1.Toleration) {
	for _, t := range tolerated {
		tolerations = append(tolerations, corev1.Toleration{Key: t.Key, Value: t.Value, Effect: t.Effect})
	}
	return tolerations
}

// TaintNames returns the sorted and distinct names of taints, as kubectl taint takes them.
func TaintNames(all []corev1.Taint) (names []string) {
	for _, t := range all {
		names = append(names, t.ToString())
	}
	slices.Sort(names)
	return slices.Compact(names)
}
