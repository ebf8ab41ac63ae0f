package differential_test

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// editSelector changes the selector of the class a, in which the workloads run.
func (b *scenarioBuilder) editSelector(kind scenarioKind, a *v1alpha1.AffinityClass) {
	selects := func(labels map[string]string) v1alpha1.AffinityClassSpec {
		return v1alpha1.AffinityClassSpec{NodeSelector: labels}
	}
	bothPools := v1alpha1.NodeSelectorRequirement{Key: poolKey, Operator: corev1.NodeSelectorOpIn, Values: []string{"a", "b"}}
	var (
		wider      = v1alpha1.AffinityClassSpec{NodeSelectorTerms: []v1alpha1.NodeSelectorTerm{{MatchExpressions: []v1alpha1.NodeSelectorRequirement{bothPools}}}}
		otherLabel = selects(map[string]string{rackKey: "a"})
		narrower   = selects(map[string]string{poolKey: "a", zoneKey: "z0"})
		otherNodes = selects(map[string]string{poolKey: "b"})
	)

	selector := pick(b.generator, wider, otherLabel)
	if kind == editSelectorLosingNodes {
		selector = pick(b.generator, narrower, otherNodes)
	}

	edited := a.DeepCopy()
	edited.Spec.NodeSelector, edited.Spec.NodeSelectorTerms = selector.NodeSelector, selector.NodeSelectorTerms
	b.change = append(b.change, b.toUnstructured(edited))
}
