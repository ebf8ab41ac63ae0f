package affinityclass

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/nodeset"
)

// To the scheduler of this build, and so to package nodeset, a requirement with an unknown operator or node field
// matches no node. A newer Kubernetes may give it a meaning, so a proof about a Pod must assume that it matches all.

// HasUnknownAffinity reports whether the required node affinity has an operator or a node field that this version does
// not know. The checks ignore such a requirement, so a violation that they report is not certain.
func (c Constraints) HasUnknownAffinity() bool {
	required := c.RequiredNodeAffinity()
	return required != nil && slices.ContainsFunc(required.NodeSelectorTerms, hasUnknownRequirement)
}

// withoutUnknown returns a selector that allows every node which the given one may allow. nil stands for all nodes.
func withoutUnknown(selector *corev1.NodeSelector) *corev1.NodeSelector {
	if selector == nil || !slices.ContainsFunc(selector.NodeSelectorTerms, hasUnknownRequirement) {
		return selector
	}

	known := &corev1.NodeSelector{}
	for _, term := range selector.NodeSelectorTerms {
		rest := corev1.NodeSelectorTerm{
			MatchExpressions: slices.DeleteFunc(slices.Clone(term.MatchExpressions), isUnknownExpression),
			MatchFields:      slices.DeleteFunc(slices.Clone(term.MatchFields), isUnknownField),
		}
		if nodeset.IsEmptyTerm(rest) && !nodeset.IsEmptyTerm(term) {
			return nil // terms are ORed
		}
		known.NodeSelectorTerms = append(known.NodeSelectorTerms, rest)
	}
	return known
}

func hasUnknownRequirement(term corev1.NodeSelectorTerm) bool {
	return slices.ContainsFunc(term.MatchExpressions, isUnknownExpression) || slices.ContainsFunc(term.MatchFields, isUnknownField)
}

func isUnknownExpression(r corev1.NodeSelectorRequirement) bool {
	switch r.Operator {
	case corev1.NodeSelectorOpIn, corev1.NodeSelectorOpNotIn, corev1.NodeSelectorOpExists, corev1.NodeSelectorOpDoesNotExist,
		corev1.NodeSelectorOpGt, corev1.NodeSelectorOpLt:
		return false
	}
	return true
}

// isUnknownField also reports a list of several names, which Kubernetes 1.37 rejects.
func isUnknownField(r corev1.NodeSelectorRequirement) bool {
	hasKnownOperator := r.Operator == corev1.NodeSelectorOpIn || r.Operator == corev1.NodeSelectorOpNotIn
	return r.Key != metav1.ObjectNameField || !hasKnownOperator || len(r.Values) > 1
}
