package inject

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// This file compares and sets the terms of a required node affinity.

// maxComparedRequirements limits the work of comparing two node selectors that a tenant wrote.
const maxComparedRequirements = 256

// extends reports whether each term has all the requirements of some term of base, so that terms selects only
// nodes that base selects too. A nil selector stands for all nodes. extends returns false if the selectors differ
// and one is too large to compare.
func extends(terms, base *corev1.NodeSelector) bool {
	switch {
	case base == nil || decoded.SameTerms(terms, base):
		return true
	case terms == nil || isLarge(terms) || isLarge(base):
		return false
	}
	for _, term := range terms.NodeSelectorTerms {
		if !slices.ContainsFunc(base.NodeSelectorTerms, func(other corev1.NodeSelectorTerm) bool { return hasAll(term, other) }) {
			return false
		}
	}
	return true
}

// isLarge reports whether a node selector exceeds maxComparedRequirements. Each term counts as one requirement
// too, so that empty terms are also limited.
func isLarge(terms *corev1.NodeSelector) bool {
	size := 0
	for _, term := range terms.NodeSelectorTerms {
		size += 1 + len(term.MatchExpressions) + len(term.MatchFields)
	}
	return size > maxComparedRequirements
}

// hasAll reports whether term has every requirement of other.
func hasAll(term, other corev1.NodeSelectorTerm) bool {
	return len(missingRequirements(term.MatchExpressions, other.MatchExpressions)) == 0 &&
		len(missingRequirements(term.MatchFields, other.MatchFields)) == 0
}

// missingRequirements returns the requirements that are in wanted and not in have.
func missingRequirements(have, wanted []corev1.NodeSelectorRequirement) []corev1.NodeSelectorRequirement {
	return slices.DeleteFunc(slices.Clone(wanted), func(w corev1.NodeSelectorRequirement) bool {
		return slices.ContainsFunc(have, func(r corev1.NodeSelectorRequirement) bool {
			return r.Key == w.Key && equality.Semantic.DeepEqual(r, w)
		})
	})
}

// setRequired replaces the required node affinity of a Pod. It uses Injection.Apply, which copies the structs that
// it changes, so the Pod may be a shallow copy of a shared one.
func setRequired(pod *corev1.Pod, terms *corev1.NodeSelector) {
	change := affinityclass.Injection{NodeAffinity: &affinityclass.AffinityChange{After: terms}}
	change.Apply(pod)
}
