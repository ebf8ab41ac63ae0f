package delivery

import (
	"errors"
	"fmt"
	"slices"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/nodeset"
)

// This file combines the node affinity terms in the user's Helm values with those of an
// AffinityClass.

// maxTerms limits the cross product of the user's terms and the class's terms.
const maxTerms = 128

// mergeTerms ANDs the user's node selector terms with those of the class. Terms are ORed, so the
// result is their cross product. An empty user term is dropped: it matches no node, but would match
// some once the class's requirements were added.
//
// For example, the user's term "disk=ssd" and the class's terms "zone=a" or "zone=b" give the terms
// "disk=ssd and zone=a" or "disk=ssd and zone=b".
func mergeTerms(original jsontext.Value, class *affinityclass.Scheduling) (jsontext.Value, error) {
	userTerms, err := parseTerms(original)
	if err != nil {
		return nil, err
	}

	classTerms := class.NodeAffinity.Required.NodeSelectorTerms
	if len(userTerms) == 0 {
		return marshal(classTerms), nil
	}
	if len(userTerms)*len(classTerms) > maxTerms {
		return nil, fmt.Errorf("combining %d terms with the class's %d exceeds the limit of %d", len(userTerms), len(classTerms), maxTerms)
	}

	merged := []corev1.NodeSelectorTerm{}
	for _, userTerm := range userTerms {
		if nodeset.IsEmptyTerm(userTerm) {
			continue
		}
		for _, classTerm := range classTerms {
			both := intersectTerms(userTerm, classTerm)
			if !containsTerm(merged, both) {
				merged = append(merged, both)
			}
		}
	}

	// Keep the user's text if all of its terms are empty, or if they already include the class.
	if len(merged) == 0 || slices.EqualFunc(merged, userTerms, sameTerm) {
		return original, nil
	}
	return marshal(merged), nil
}

// unmergeTerms removes a class term's requirements from each term that contains all of them. original is
// the value before the merge. If it was absent or null and no term remains, it is returned instead of an empty list.
func unmergeTerms(current, original jsontext.Value, class *affinityclass.Scheduling) jsontext.Value {
	terms, err := parseTerms(current)
	if err != nil || isNull(current) || len(terms) > maxTerms {
		return current
	}

	remaining := []corev1.NodeSelectorTerm{}
	for _, term := range terms {
		userTerm := term
		for _, classTerm := range class.NodeAffinity.Required.NodeSelectorTerms {
			if hasAllRequirements(term.MatchExpressions, classTerm.MatchExpressions) && hasAllRequirements(term.MatchFields, classTerm.MatchFields) {
				userTerm = subtractTerm(term, classTerm)
				break
			}
		}

		// The combinations of one user term with several class terms are now equal.
		if !nodeset.IsEmptyTerm(userTerm) && !containsTerm(remaining, userTerm) {
			remaining = append(remaining, userTerm)
		}
	}
	return marshalUnlessEmpty(remaining, len(remaining), original)
}

func parseTerms(value jsontext.Value) ([]corev1.NodeSelectorTerm, error) {
	var list []corev1.NodeSelectorTerm
	if !isNull(value) && json.Unmarshal(value, &list) != nil {
		return nil, errors.New("the value is not a list of node selector terms")
	}
	return list, nil
}

func containsTerm(list []corev1.NodeSelectorTerm, one corev1.NodeSelectorTerm) bool {
	return slices.ContainsFunc(list, func(each corev1.NodeSelectorTerm) bool { return sameTerm(each, one) })
}

func sameTerm(a, b corev1.NodeSelectorTerm) bool {
	return slices.EqualFunc(a.MatchExpressions, b.MatchExpressions, sameRequirement) && slices.EqualFunc(a.MatchFields, b.MatchFields, sameRequirement)
}

// intersectTerms returns a with the requirements of b that it lacks.
func intersectTerms(a, b corev1.NodeSelectorTerm) corev1.NodeSelectorTerm {
	return corev1.NodeSelectorTerm{
		MatchExpressions: addRequirements(a.MatchExpressions, b.MatchExpressions),
		MatchFields:      addRequirements(a.MatchFields, b.MatchFields),
	}
}

// subtractTerm returns a without the requirements of b.
func subtractTerm(a, b corev1.NodeSelectorTerm) corev1.NodeSelectorTerm {
	return corev1.NodeSelectorTerm{
		MatchExpressions: removeRequirements(a.MatchExpressions, b.MatchExpressions),
		MatchFields:      removeRequirements(a.MatchFields, b.MatchFields),
	}
}

func addRequirements(a, b []corev1.NodeSelectorRequirement) []corev1.NodeSelectorRequirement {
	both := slices.Clone(a)
	for _, one := range b {
		if !hasRequirement(both, one) {
			both = append(both, one)
		}
	}
	return both
}

func removeRequirements(a, b []corev1.NodeSelectorRequirement) []corev1.NodeSelectorRequirement {
	var left []corev1.NodeSelectorRequirement
	for _, one := range a {
		if !hasRequirement(b, one) {
			left = append(left, one)
		}
	}
	return left
}

func hasRequirement(list []corev1.NodeSelectorRequirement, one corev1.NodeSelectorRequirement) bool {
	return slices.ContainsFunc(list, func(each corev1.NodeSelectorRequirement) bool { return sameRequirement(each, one) })
}

func hasAllRequirements(list, wanted []corev1.NodeSelectorRequirement) bool {
	return !slices.ContainsFunc(wanted, func(r corev1.NodeSelectorRequirement) bool { return !hasRequirement(list, r) })
}

func sameRequirement(a, b corev1.NodeSelectorRequirement) bool {
	return a.Key == b.Key && a.Operator == b.Operator && slices.Equal(a.Values, b.Values)
}
