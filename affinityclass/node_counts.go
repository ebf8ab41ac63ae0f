package affinityclass

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// CountNodes returns the counts that the status of the class has in a cluster with these nodes.
func (c *Class) CountNodes(nodes []*corev1.Node) (counts v1alpha1.NodeCounts) {
	for _, node := range nodes {
		if !c.Has(node) {
			continue
		}

		counts.Matching++
		if isSchedulable(node) {
			counts.Ready++
		}
		isMissing := func(t v1alpha1.ExclusiveTaint) bool { return !slices.ContainsFunc(node.Spec.Taints, t.Matches) }
		if slices.ContainsFunc(c.ExclusiveTaints(), isMissing) {
			counts.Untainted++
		}
	}
	return counts
}

// isSchedulable reports whether a node is Ready and not cordoned.
func isSchedulable(node *corev1.Node) bool {
	if node.Spec.Unschedulable {
		return false
	}
	for _, condition := range node.Status.Conditions {
		if condition.Type == corev1.NodeReady {
			return condition.Status == corev1.ConditionTrue
		}
	}
	return false
}
