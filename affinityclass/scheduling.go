package affinityclass

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// This file converts an AffinityClass to the scheduling values that a Helm chart receives.

// Scheduling is the class as a chart receives it, under _scheduling in the release's values. Its
// JSON always includes every key. Other values are merged underneath it, so an omitted key would
// let those through.
type Scheduling struct {
	AffinityClass string            `json:"affinityClass"`
	NodeSelector  map[string]string `json:"nodeSelector"` // empty for a class that has only terms
	// NodeAffinity expresses the whole class, for resources that have no nodeSelector field.
	NodeAffinity NodeAffinity          `json:"nodeAffinity"`
	Tolerations  []v1alpha1.Toleration `json:"tolerations"`
}

// Scheduling returns the chart values for the class. The caller must not modify them.
func (c *Class) Scheduling() Scheduling { return c.scheduling }

func (c *Class) compileScheduling(spec *v1alpha1.AffinityClassSpec) Scheduling {
	s := Scheduling{
		AffinityClass: c.name, NodeSelector: c.labels(),
		NodeAffinity: NodeAffinity{Required: c.combinedSelector()},
		Tolerations:  slices.Clone(spec.Tolerations),
	}
	if s.Tolerations == nil {
		s.Tolerations = []v1alpha1.Toleration{}
	}
	return s
}

// combinedSelector returns the class as a single node selector, with the nodeSelector labels added
// to each term.
func (c *Class) combinedSelector() *corev1.NodeSelector {
	if len(c.pairs) == 0 {
		return c.selector
	}
	var pairs corev1.NodeSelectorTerm
	for _, p := range c.pairs {
		pairs.MatchExpressions = append(pairs.MatchExpressions,
			corev1.NodeSelectorRequirement{Key: p.key, Operator: corev1.NodeSelectorOpIn, Values: []string{p.value}})
	}
	return intersectSelectors(&corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{pairs}}, c.selector)
}
