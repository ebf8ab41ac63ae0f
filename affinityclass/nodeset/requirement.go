package nodeset

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// This file parses the requirements of a node selector term.

// parseRequirements parses a term's requirements by the rules of labels.NewRequirement and package
// nodeaffinity. It returns false if Kubernetes would reject one, or if m is exhausted.
func parseRequirements(from *corev1.NodeSelectorTerm, m *meter) ([]keyRequirement, bool) {
	n := len(from.MatchExpressions) + len(from.MatchFields)
	if !m.spend(costParse * n) {
		return nil, false
	}
	demands := make([]keyRequirement, 0, n)
	for i := range from.MatchExpressions {
		d, ok := parseExpression(&from.MatchExpressions[i], m)
		if !ok {
			return nil, false
		}
		demands = append(demands, d)
	}
	for i := range from.MatchFields {
		d, ok := parseField(&from.MatchFields[i])
		if !ok {
			return nil, false
		}
		if d.apply != nil {
			demands = append(demands, d)
		}
	}
	return demands, true
}

// parseExpression parses one entry of matchExpressions.
func parseExpression(r *corev1.NodeSelectorRequirement, m *meter) (keyRequirement, bool) {
	d := keyRequirement{key: r.Key}
	if !m.spend(costParse*len(r.Values)) || !isLabelKey(r.Key) || !allValuesValid(r.Values) {
		return d, false
	}
	count := len(r.Values)
	switch r.Operator {
	case corev1.NodeSelectorOpIn:
		d.apply = func(v *values) { v.applyIn(r.Values) }
		return d, count > 0
	case corev1.NodeSelectorOpNotIn:
		d.apply = func(v *values) { v.applyNotIn(r.Values) }
		return d, count > 0
	case corev1.NodeSelectorOpExists:
		d.apply = (*values).applyExists
		return d, count == 0
	case corev1.NodeSelectorOpDoesNotExist:
		d.apply = (*values).applyDoesNotExist
		return d, count == 0
	}
	return parseComparison(d, r)
}

func parseComparison(d keyRequirement, r *corev1.NodeSelectorRequirement) (keyRequirement, bool) {
	if len(r.Values) != 1 {
		return d, false
	}
	n, ok := parseInteger(r.Values[0])
	switch r.Operator {
	case corev1.NodeSelectorOpGt:
		d.apply = func(v *values) { v.applyGt(n) }
	case corev1.NodeSelectorOpLt:
		d.apply = func(v *values) { v.applyLt(n) }
	default:
		return d, false
	}
	return d, ok
}

func allValuesValid(list []string) bool {
	return !slices.ContainsFunc(list, func(s string) bool { return !isLabelValue(s) })
}

// parseField parses one entry of matchFields, which must be In or NotIn with exactly one value.
// Fields other than metadata.name are empty, as in fields.Set.Get. A requirement that is always
// true has a nil apply function. For one that is never true, parseField returns false.
func parseField(r *corev1.NodeSelectorRequirement) (keyRequirement, bool) {
	d := keyRequirement{key: nodeName}
	if len(r.Values) != 1 || r.Operator != corev1.NodeSelectorOpIn && r.Operator != corev1.NodeSelectorOpNotIn {
		return d, false
	}
	value, in := r.Values[0], r.Operator == corev1.NodeSelectorOpIn
	switch {
	case r.Key != nodeNameField:
		return d, in == (value == "")
	case !isNodeName(value): // no node can have this name
		return d, !in
	case in:
		d.apply = func(v *values) { v.applyIn(r.Values) }
	default:
		d.apply = func(v *values) { v.applyNotIn(r.Values) }
	}
	return d, true
}
