package nodeset

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// Never is a term that matches no node, whatever its labels. The API server admits
// one, and kube-scheduler passes over it without a word.
type Never struct {
	Term int    // its place in nodeSelectorTerms
	At   string // the requirement that is to blame, where it is one alone
	Why  string
}

func (n Never) String() string {
	if n.At == "" {
		return n.Why
	}
	return n.At + ": " + n.Why
}

// Nevers lists the terms of a selector that match no node together with the labels, a
// nodeSelector, each with the first reason. Of a term that Budget did not suffice for,
// and of those after it, nothing is said.
func Nevers(labels map[string]string, selector *corev1.NodeSelector) []Never {
	if selector == nil {
		return nil
	}
	m := &meter{left: Budget}
	pairs, ok := readPairs(labels, m)
	if !ok {
		return nil // the nodeSelector itself is to blame, which the API server refuses
	}
	var found []Never
	for i := range selector.NodeSelectorTerms {
		term := &selector.NodeSelectorTerms[i]
		if _, some := readTerm(term, pairs, m); some {
			continue
		}
		at, why := blame(term, pairs, m)
		if m.spent() {
			return found
		}
		found = append(found, Never{i, at, why})
	}
	return found
}

// blame says why a term that matches no node does not.
func blame(from *corev1.NodeSelectorTerm, pairs term, m *meter) (at, why string) {
	var demands []demand
	for i := range from.MatchExpressions {
		r := &from.MatchExpressions[i]
		d, ok := readExpression(r, m)
		if !ok || contradictory(nil, []demand{d}, m) {
			return fmt.Sprintf("matchExpressions[%d] (%s)", i, written(r)), unreadable(r)
		}
		demands = append(demands, d)
	}
	for i := range from.MatchFields {
		r := &from.MatchFields[i]
		d, ok := readField(r)
		if !ok {
			return fmt.Sprintf("matchFields[%d] (%s)", i, written(r)), unreadableField(r)
		}
		if d.read != nil {
			demands = append(demands, d)
		}
	}
	if len(demands) == 0 {
		return "", "it has no requirement, and so matches no node"
	}
	return "", clash(demands, pairs, m)
}

// clash names the key on which requirements contradict each other or the nodeSelector.
func clash(demands []demand, pairs term, m *meter) string {
	for _, of := range demands {
		if !m.spend(len(demands) / wordsAStep) {
			break
		}
		var same []demand
		for _, d := range demands {
			if d.key == of.key {
				same = append(same, d)
			}
		}
		if contradictory(nil, same, m) {
			return "its requirements on " + keyText(of.key) + " contradict each other"
		}
		if i, found := pairs.find(of.key); found && contradictory(pairs[i:i+1], same, m) {
			return "its requirements on " + keyText(of.key) + " contradict the nodeSelector"
		}
	}
	return "its requirements contradict each other"
}

func contradictory(pairs term, demands []demand, m *meter) bool {
	if !m.spend(priceRead * len(demands)) {
		return false
	}
	_, some := conjoin(pairs, demands, m)
	return !some && !m.spent()
}

func unreadable(r *corev1.NodeSelectorRequirement) string {
	compares := r.Operator == corev1.NodeSelectorOpGt || r.Operator == corev1.NodeSelectorOpLt
	switch {
	case compares && len(r.Values) == 1:
		if _, ok := number(r.Values[0]); !ok {
			return "the value is no whole number of 0 or more, so it matches no node"
		}
		return "no number is such, so it matches no node"
	case !isKey(r.Key) || !allValues(r.Values):
		return "no label can be such, so it matches no node"
	default:
		return "it cannot be read, so it matches no node"
	}
}

func unreadableField(r *corev1.NodeSelectorRequirement) string {
	if r.Key != nodeNameField {
		return "a node has no field for it but " + nodeNameField + ", so it matches no node"
	}
	return "it wants one valid name by In or NotIn, so it matches no node"
}

func written(r *corev1.NodeSelectorRequirement) string {
	return strings.TrimSpace(r.Key + " " + string(r.Operator) + " " + strings.Join(r.Values, ","))
}

func keyText(key string) string {
	if key == nodeName {
		return nodeNameField
	}
	return key
}
