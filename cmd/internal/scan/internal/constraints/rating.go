package constraints

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass/taints"
)

// Rating is the result of matching the node constraints and tolerations of a Pod against one node. Ratings are compared
// with ==: constraints that are written differently but mean the same give every node the same Rating.
type Rating struct {
	Accepts bool // the labels and taints of the node allow the Pod

	// A required spread counts the nodes that the Pod selects, even if it does not tolerate their taints.
	countsForSpread bool
	preference      int64 // the weight of the preferred terms that match
	softTaints      int   // the PreferNoSchedule taints that the Pod does not tolerate
}

// NewRater returns a function that rates nodes for a Pod. A nil node gets the zero Rating.
func NewRater(pod *corev1.Pod) func(*corev1.Node) Rating {
	required := nodeaffinity.GetRequiredNodeAffinity(pod)
	preferred, err := nodeaffinity.NewPreferredSchedulingTerms(constraintsOf(pod).Affinity.PreferredDuringSchedulingIgnoredDuringExecution)
	if err != nil { // invalid terms match no node
		preferred = &nodeaffinity.PreferredSchedulingTerms{}
	}
	isRequired := func(c corev1.TopologySpreadConstraint) bool { return c.WhenUnsatisfiable == corev1.DoNotSchedule }
	hasRequiredSpread := slices.ContainsFunc(pod.Spec.TopologySpreadConstraints, isRequired)

	return func(node *corev1.Node) Rating {
		if node == nil {
			return Rating{}
		}
		if !NodeAccepts(node, pod.Spec.Tolerations, required) {
			matches, _ := required.Match(node)
			return Rating{countsForSpread: hasRequiredSpread && matches}
		}

		rating := Rating{Accepts: true, countsForSpread: hasRequiredSpread, preference: preferred.Score(node)}
		for _, taint := range node.Spec.Taints {
			if !taints.IsTolerated(&taint, pod.Spec.Tolerations...) {
				rating.softTaints++
			}
		}
		return rating
	}
}
