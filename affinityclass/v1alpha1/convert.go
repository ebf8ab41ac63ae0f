package v1alpha1

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// NodeSelectorCore returns NodeSelectorTerms as a core NodeSelector, or nil if the
// class has no terms. It does not include the NodeSelector labels. The result shares
// memory with the spec and must not be modified.
func (s *AffinityClassSpec) NodeSelectorCore() *corev1.NodeSelector {
	if len(s.NodeSelectorTerms) == 0 {
		return nil
	}
	terms := make([]corev1.NodeSelectorTerm, len(s.NodeSelectorTerms))
	for i, term := range s.NodeSelectorTerms {
		for _, requirement := range term.MatchExpressions {
			terms[i].MatchExpressions = append(terms[i].MatchExpressions, corev1.NodeSelectorRequirement(requirement))
		}
		for _, requirement := range term.MatchFields {
			terms[i].MatchFields = append(terms[i].MatchFields, corev1.NodeSelectorRequirement(requirement))
		}
	}
	return &corev1.NodeSelector{NodeSelectorTerms: terms}
}

// Text formats NodeSelector and NodeSelectorTerms on one line, in the style of a
// kubectl label selector.
func (s *AffinityClassSpec) Text() string {
	var parts []string
	for _, key := range slices.Sorted(maps.Keys(s.NodeSelector)) {
		parts = append(parts, key+"="+s.NodeSelector[key])
	}
	var terms []string
	for _, term := range s.NodeSelectorTerms {
		terms = append(terms, formatTerm(term))
	}
	if len(terms) > 0 {
		parts = append(parts, "("+strings.Join(terms, " or ")+")")
	}
	return strings.Join(parts, ",")
}

func formatTerm(term NodeSelectorTerm) string {
	var parts []string
	for _, r := range term.MatchExpressions {
		parts = append(parts, formatRequirement(r.Key, r.Operator, r.Values))
	}
	for _, r := range term.MatchFields {
		parts = append(parts, formatRequirement(r.Key, r.Operator, r.Values))
	}
	return strings.Join(parts, ",")
}

func formatRequirement(key string, operator corev1.NodeSelectorOperator, values []string) string {
	switch operator {
	case corev1.NodeSelectorOpIn:
		if len(values) == 1 {
			return key + "=" + values[0]
		}
		return key + " in (" + strings.Join(values, ",") + ")"
	case corev1.NodeSelectorOpNotIn:
		return key + " notin (" + strings.Join(values, ",") + ")"
	case corev1.NodeSelectorOpExists:
		return key
	case corev1.NodeSelectorOpDoesNotExist:
		return "!" + key
	case corev1.NodeSelectorOpGt:
		return key + ">" + strings.Join(values, ",")
	default:
		return key + "<" + strings.Join(values, ",")
	}
}
