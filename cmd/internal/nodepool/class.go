package nodepool

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
)

// Own reports whether only Karpenter adds nodes to a class, provided that the cluster runs Karpenter. Such a class has
// no node from elsewhere. Each of its terms requires a label of a NodePool, or one of Karpenter, even if misspelled.
func (p *Pools) Own(class *affinityclass.Class) bool {
	if slices.ContainsFunc(p.otherNodes, class.Has) {
		return false
	}

	for _, term := range class.Scheduling().NodeAffinity.Required.NodeSelectorTerms {
		pod := &corev1.Pod{Spec: corev1.PodSpec{Affinity: &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{term}},
		}}}}
		isChosen := func(pool *Pool) bool { return pool.isChosenBy(pod) }
		if !slices.ContainsFunc(term.MatchExpressions, requiresKarpenterLabel) && !slices.ContainsFunc(p.all, isChosen) {
			return false
		}
	}
	return true
}

func requiresKarpenterLabel(r corev1.NodeSelectorRequirement) bool {
	return strings.HasPrefix(r.Key, "karpenter.") && r.Operator != corev1.NodeSelectorOpNotIn && r.Operator != corev1.NodeSelectorOpDoesNotExist
}
