package advise

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/nodeset"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// This file reads and changes the required node affinity of a Pod.

func requiredTerms(p *decoded.Pod) []corev1.NodeSelectorTerm {
	if required := p.Spec.RequiredNodeAffinity(); required != nil {
		return required.NodeSelectorTerms
	}
	return nil
}

// setRequiredTerms replaces the required node affinity, or removes it if there are no terms.
func setRequiredTerms(p *decoded.Pod, terms []corev1.NodeSelectorTerm) {
	change := &affinityclass.Injection{NodeAffinity: &affinityclass.AffinityChange{}}
	if len(terms) > 0 {
		change.NodeAffinity.After = &corev1.NodeSelector{NodeSelectorTerms: terms}
	}
	p.Edit(change.Apply)
}

// deleteRequirements removes and returns the node affinity requirements that match. Each is passed to matches as a
// term of its own, which shows whether it is about a label (MatchExpressions) or a field (MatchFields).
//
// It gives p new terms instead of changing the old ones, so a copy of the Pod is unaffected.
func deleteRequirements(p *decoded.Pod, matches func(single corev1.NodeSelectorTerm) bool) []corev1.NodeSelectorRequirement {
	var removed []corev1.NodeSelectorRequirement
	var terms []corev1.NodeSelectorTerm
	allowsAll := false

	for _, term := range requiredTerms(p) {
		var kept corev1.NodeSelectorTerm
		for one := range slices.Chunk(term.MatchExpressions, 1) {
			if matches(corev1.NodeSelectorTerm{MatchExpressions: one}) {
				removed = append(removed, one...)
			} else {
				kept.MatchExpressions = append(kept.MatchExpressions, one...)
			}
		}
		for one := range slices.Chunk(term.MatchFields, 1) {
			if matches(corev1.NodeSelectorTerm{MatchFields: one}) {
				removed = append(removed, one...)
			} else {
				kept.MatchFields = append(kept.MatchFields, one...)
			}
		}

		terms = append(terms, kept)
		if nodeset.IsEmptyTerm(kept) && !nodeset.IsEmptyTerm(term) {
			allowsAll = true
		}
	}

	// A term that has lost all its requirements should allow every node, but an empty term matches none. Terms are
	// ORed, so removing the whole required affinity has the intended effect.
	if allowsAll {
		terms = nil
	}
	setRequiredTerms(p, terms)
	return removed
}

func describeRequirements(requirements []corev1.NodeSelectorRequirement) string {
	var texts []string
	for _, r := range requirements {
		text := r.Key + " " + string(r.Operator)
		if len(r.Values) > 0 {
			text += " [" + cmp.Or(strings.Join(r.Values, ","), `""`) + "]"
		}
		if !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	return strings.Join(texts, ", ")
}
