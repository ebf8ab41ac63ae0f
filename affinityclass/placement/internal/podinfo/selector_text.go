package podinfo

import (
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/nodeset"
)

// nodeAffinityText formats the required node affinity for display, with an explanation after each
// term that cannot match any node.
func nodeAffinityText(object *v1.Pod) string {
	a := object.Spec.Affinity
	if a == nil || a.NodeAffinity == nil || a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution == nil {
		return ""
	}
	required := a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	terms := termTexts(required)
	for _, never := range nodeset.UnsatisfiableTerms(object.Spec.NodeSelector, required) {
		terms[never.Term] = strings.TrimSpace(terms[never.Term] + " (" + never.Why + ")")
	}
	return joinTerms(terms)
}

// SelectorText formats a node selector for display.
func SelectorText(s *v1.NodeSelector) string { return joinTerms(termTexts(s)) }

// termTexts returns one text for each term, in the same order. That of an empty term is empty.
func termTexts(s *v1.NodeSelector) []string {
	var terms []string
	for _, term := range s.NodeSelectorTerms {
		var parts []string
		for _, r := range slices.Concat(term.MatchExpressions, term.MatchFields) {
			parts = append(parts, strings.TrimSpace(r.Key+" "+string(r.Operator)+" "+strings.Join(r.Values, ",")))
		}
		terms = append(terms, strings.Join(parts, " and "))
	}
	return terms
}

func joinTerms(terms []string) string {
	if text := strings.Join(terms, ", or "); text != "" {
		return text
	}
	return "without terms" // no terms, or a single empty one; either matches no node
}
