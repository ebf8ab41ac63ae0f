package fixbuilder

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// protectedTaintPrefixes mark the nodes of the control plane, and those that Karpenter is working on.
var protectedTaintPrefixes = []string{"node-role.kubernetes.io/control-plane", "karpenter.sh/"}

// MustNotTolerate reports whether no fix may add a toleration for a taint. That includes a NoExecute taint, because an
// admin may be emptying the node, and no trial can show that. The exception is a taint with which one of the Pod's own
// classes reserves its nodes.
func MustNotTolerate(t corev1.Taint, own ...*affinityclass.Class) bool {
	if IsReservedWith(t, own) {
		return false
	}
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(t.Key, prefix) }
	return t.Effect == corev1.TaintEffectNoExecute || taints.IsTransient(t.Key) || slices.ContainsFunc(protectedTaintPrefixes, hasPrefix)
}

// IsReservedWith reports whether one of the classes lists a taint in spec.exclusive.taints.
func IsReservedWith(t corev1.Taint, classes []*affinityclass.Class) bool {
	return slices.ContainsFunc(classes, func(class *affinityclass.Class) bool {
		return slices.ContainsFunc(class.ExclusiveTaints(), func(listed v1alpha1.ExclusiveTaint) bool { return listed.Matches(t) })
	})
}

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
