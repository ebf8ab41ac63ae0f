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
		terms[i] = term.core()
	}
	return &corev1.NodeSelector{NodeSelectorTerms: terms}
}

// PreferredCore returns PreferredNodeSelectorTerms as core terms. The result shares
// memory with the spec and must not be modified.
func (s *AffinityClassSpec) PreferredCore() (terms []corev1.PreferredSchedulingTerm) {
	for _, term := range s.PreferredNodeSelectorTerms {
		terms = append(terms, corev1.PreferredSchedulingTerm{Weight: term.Weight, Preference: term.Preference.core()})
	}
	return terms
}

func (t NodeSelectorTerm) core() (term corev1.NodeSelectorTerm) {
	for _, requirement := range t.MatchExpressions {
		term.MatchExpressions = append(term.MatchExpressions, corev1.NodeSelectorRequirement(requirement))
	}
	for _, requirement := range t.MatchFields {
		term.MatchFields = append(term.MatchFields, corev1.NodeSelectorRequirement(requirement))
	}
	return term
}

// Text formats the preferred nodes in the style of a kubectl label selector.
func (t PreferredNodeSelectorTerm) Text() string { return formatTerm(t.Preference) }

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
	default: // Lt
		return key + "<" + strings.Join(values, ",")
	}
}
