package nodeset

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// This file finds node selector terms that can never match a node, and explains why. In all its functions, pairs is
// the parsed nodeSelector, and the meter m counts the work against Budget.

// UnsatisfiableTerm describes a term that cannot match any node. The API server accepts such terms and
// kube-scheduler silently skips them.
type UnsatisfiableTerm struct {
	Term int    // index in nodeSelectorTerms
	At   string // the requirement at fault, if it is a single one
	Why  string // the reason, as a phrase for a message
}

func (n UnsatisfiableTerm) String() string {
	if n.At == "" {
		return n.Why
	}
	return n.At + ": " + n.Why
}

// UnsatisfiableTerms returns the terms of selector that match no node when combined with the nodeSelector
// labels, each with the first reason found. If Budget runs out, the remaining terms are not
// reported.
func UnsatisfiableTerms(labels map[string]string, selector *corev1.NodeSelector) []UnsatisfiableTerm {
	if selector == nil {
		return nil
	}

	m := &meter{left: Budget}
	pairs, ok := parseNodeSelector(labels, m)
	if !ok {
		return nil // the nodeSelector is invalid, which the API server rejects
	}

	var found []UnsatisfiableTerm
	for i := range selector.NodeSelectorTerms {
		selectorTerm := &selector.NodeSelectorTerms[i]
		if _, satisfiable := parseTerm(selectorTerm, pairs, m); satisfiable {
			continue
		}

		at, why := explainNever(selectorTerm, pairs, m)
		if m.exhausted() {
			return found // parseTerm also fails when the budget runs out, so this term may be satisfiable
		}
		found = append(found, UnsatisfiableTerm{Term: i, At: at, Why: why})
	}
	return found
}

// explainNever returns the requirement at fault, if any, and the reason why a term matches no node.
func explainNever(from *corev1.NodeSelectorTerm, pairs term, m *meter) (at, why string) {
	// First look for a requirement that matches no node by itself.
	var requirements []keyRequirement
	for i := range from.MatchExpressions {
		r := &from.MatchExpressions[i]
		parsed, ok := parseExpression(r, m)
		if !ok || isContradictory(nil, []keyRequirement{parsed}, m) {
			return fmt.Sprintf("matchExpressions[%d] (%s)", i, formatRequirement(r)), explainInvalidExpression(r)
		}
		requirements = append(requirements, parsed)
	}
	for i := range from.MatchFields {
		r := &from.MatchFields[i]
		parsed, ok := parseField(r)
		if !ok {
			return fmt.Sprintf("matchFields[%d] (%s)", i, formatRequirement(r)), explainInvalidField(r)
		}
		if !parsed.isAlwaysTrue() {
			requirements = append(requirements, parsed)
		}
	}

	if len(requirements) == 0 {
		return "", "the term is empty, so it matches no node"
	}
	return "", explainConflict(requirements, pairs, m)
}

// explainConflict names the key whose requirements contradict each other or the nodeSelector.
func explainConflict(requirements []keyRequirement, pairs term, m *meter) string {
	for _, requirement := range requirements {
		// Each round scans all requirements, so the loop is quadratic and must be charged to the budget.
		if !m.spend(len(requirements) / wordsPerStep) {
			break
		}

		key := requirement.key
		var sameKey []keyRequirement
		for _, other := range requirements {
			if other.key == key {
				sameKey = append(sameKey, other)
			}
		}

		if isContradictory(nil, sameKey, m) {
			return "its requirements on " + keyText(key) + " contradict each other"
		}
		if i, found := pairs.find(key); found && isContradictory(pairs[i:i+1], sameKey, m) {
			return "its requirements on " + keyText(key) + " contradict the nodeSelector"
		}
	}
	return "its requirements contradict each other"
}

// isContradictory reports whether the pairs and requirements provably match no node together. pairs is nil to test
// the requirements alone. The result is false if the budget runs out.
func isContradictory(pairs term, requirements []keyRequirement, m *meter) bool {
	if !m.spend(costParse * len(requirements)) {
		return false
	}
	_, satisfiable := mergeRequirements(pairs, requirements, m)
	return !satisfiable && !m.exhausted()
}

func explainInvalidExpression(r *corev1.NodeSelectorRequirement) string {
	compares := r.Operator == corev1.NodeSelectorOpGt || r.Operator == corev1.NodeSelectorOpLt
	switch {
	case compares && len(r.Values) == 1:
		if _, ok := parseInteger(r.Values[0]); !ok {
			return "the value is not a non-negative integer, so it matches no node"
		}
		return "no label value satisfies this comparison, so it matches no node"
	case !isLabelKey(r.Key) || !allValuesValid(r.Values):
		return "the label key or value is invalid, so it matches no node"
	default:
		return "the operator or the number of values is invalid, so it matches no node"
	}
}

func explainInvalidField(r *corev1.NodeSelectorRequirement) string {
	if r.Key != nodeNameField {
		return "the only supported field is " + nodeNameField + ", so it matches no node"
	}
	return "it needs In or NotIn with exactly one valid node name, so it matches no node"
}

func formatRequirement(r *corev1.NodeSelectorRequirement) string {
	return strings.TrimSpace(r.Key + " " + string(r.Operator) + " " + strings.Join(r.Values, ","))
}

// keyText returns a key as the user wrote it. A parsed term has the node's name under the special key nodeName.
func keyText(key string) string {
	if key == nodeName {
		return nodeNameField
	}
	return key
}
