package nodeset

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// This file parses the requirements of a node selector term. Each becomes a keyRequirement: a label key, and a
// function that narrows the values allowed for that key. The input is untrusted, so parsing is charged to a
// meter, which counts the steps that a subset check has left.

// parseRequirements parses a term's requirements by the rules of nodeSelectorRequirementsAsSelector
// and nodeSelectorRequirementsAsFieldSelector in package nodeaffinity of k8s.io/component-helpers v0.37.
// It returns false if Kubernetes would reject one, if an entry of matchFields is never true, or if m is exhausted.
func parseRequirements(from *corev1.NodeSelectorTerm, m *meter) ([]keyRequirement, bool) {
	n := len(from.MatchExpressions) + len(from.MatchFields)
	if !m.spend(costParse * n) {
		return nil, false
	}

	parsed := make([]keyRequirement, 0, n)
	for i := range from.MatchExpressions {
		requirement, ok := parseExpression(&from.MatchExpressions[i], m)
		if !ok {
			return nil, false
		}
		parsed = append(parsed, requirement)
	}
	for i := range from.MatchFields {
		requirement, ok := parseField(&from.MatchFields[i])
		if !ok {
			return nil, false
		}
		if !requirement.isAlwaysTrue() {
			parsed = append(parsed, requirement)
		}
	}
	return parsed, true
}

// parseExpression parses one entry of matchExpressions. It returns false if the entry is invalid or m is exhausted.
func parseExpression(r *corev1.NodeSelectorRequirement, m *meter) (keyRequirement, bool) {
	parsed := keyRequirement{key: r.Key}
	first := min(1, len(r.Values))
	if !m.spend(costParse*first+costParseValue*(len(r.Values)-first)) || !isLabelKey(r.Key) || !allValuesValid(r.Values) {
		return parsed, false
	}

	hasValues := len(r.Values) > 0
	switch r.Operator {
	case corev1.NodeSelectorOpIn:
		parsed.apply = func(v *values) { v.applyIn(r.Values) }
		return parsed, hasValues
	case corev1.NodeSelectorOpNotIn:
		parsed.apply = func(v *values) { v.applyNotIn(r.Values) }
		return parsed, hasValues
	case corev1.NodeSelectorOpExists:
		parsed.apply = (*values).applyExists
		return parsed, !hasValues
	case corev1.NodeSelectorOpDoesNotExist:
		parsed.apply = (*values).applyDoesNotExist
		return parsed, !hasValues
	default:
		return parseComparison(r)
	}
}

// parseComparison parses a Gt or Lt requirement, which must have exactly one integer value. It returns
// false for any other operator.
func parseComparison(r *corev1.NodeSelectorRequirement) (keyRequirement, bool) {
	parsed := keyRequirement{key: r.Key}
	if len(r.Values) != 1 {
		return parsed, false
	}

	bound, isInteger := parseInteger(r.Values[0])
	switch r.Operator {
	case corev1.NodeSelectorOpGt:
		parsed.apply = func(v *values) { v.applyGt(bound) }
	case corev1.NodeSelectorOpLt:
		parsed.apply = func(v *values) { v.applyLt(bound) }
	default:
		return parsed, false
	}
	return parsed, isInteger
}

func allValuesValid(list []string) bool {
	return !slices.ContainsFunc(list, func(s string) bool { return !isLabelValue(s) })
}

// parseField parses one entry of matchFields, which must be In or NotIn with exactly one value.
// Fields other than metadata.name are empty, as in fields.Set.Get. There are three possible results:
//   - false, if the entry is invalid or is true for no node;
//   - true and a nil apply function, if it is true for every node;
//   - true and an apply function, if it depends on the node's name.
func parseField(r *corev1.NodeSelectorRequirement) (keyRequirement, bool) {
	parsed := keyRequirement{key: nodeName}
	isIn := r.Operator == corev1.NodeSelectorOpIn
	isNotIn := r.Operator == corev1.NodeSelectorOpNotIn
	hasValidOperator := isIn || isNotIn
	if len(r.Values) != 1 || !hasValidOperator {
		return parsed, false
	}

	value := r.Values[0]
	switch {
	case r.Key != nodeNameField && value == "": // the field has this value on every node
		return parsed, isIn
	case r.Key != nodeNameField || !isNodeName(value): // the field has this value on no node
		return parsed, isNotIn
	case isIn:
		parsed.apply = func(v *values) { v.applyIn(r.Values) }
	default:
		parsed.apply = func(v *values) { v.applyNotIn(r.Values) }
	}
	return parsed, true
}
