package surge

import (
	"maps"
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
)

// This file combines the node selector terms of the evicted Pods into the node affinity of the placeholder
// Pod. A node matches a list of terms if it meets every requirement of at least one term.
//
// For intersectTerms and filterTerms, a nil list matches every node. intersectTerms returns an empty, non-nil list if
// no combination is left, which matches no node. Do not pass that list back to either function: it may become nil.

// intersectTerms returns the terms that match nodes matched by both a and b, where nil matches
// every node. It drops a term that is stricter than another, which also removes duplicates.
//
// For example, (ssd OR gpu) and (ssd OR arm) combine to four terms: ssd, ssd+arm, gpu+ssd and gpu+arm. The
// second and third are stricter than the first, so the result is ssd OR gpu+arm.
func intersectTerms(a, b []v1.NodeSelectorTerm) []v1.NodeSelectorTerm {
	if a == nil || b == nil {
		return slices.Concat(a, b) // one list restricts nothing, so the result is a copy of the other
	}

	result := []v1.NodeSelectorTerm{}
	for i := range a {
		for j := range b {
			if countRequirements(&a[i]) == 0 || countRequirements(&b[j]) == 0 {
				continue // an empty term matches nothing alone, but would match nodes once combined
			}
			combined := v1.NodeSelectorTerm{
				MatchExpressions: mergeRequirements(a[i].MatchExpressions, b[j].MatchExpressions),
				MatchFields:      mergeRequirements(a[i].MatchFields, b[j].MatchFields),
			}

			// Keep the combined term unless the result has a looser or equal one, and drop the terms that it makes redundant.
			isLooser := func(t v1.NodeSelectorTerm) bool { return hasAllRequirements(&combined, &t) }
			isStricter := func(t v1.NodeSelectorTerm) bool { return hasAllRequirements(&t, &combined) }
			if !slices.ContainsFunc(result, isLooser) {
				result = append(slices.DeleteFunc(result, isStricter), combined)
			}
		}
	}
	return result
}

func countRequirements(t *v1.NodeSelectorTerm) int {
	return len(t.MatchExpressions) + len(t.MatchFields)
}

// mergeRequirements returns a followed by the requirements of b that it lacks.
func mergeRequirements(a, b []v1.NodeSelectorRequirement) []v1.NodeSelectorRequirement {
	all := slices.Clone(a)
	for _, r := range b {
		isSame := func(one v1.NodeSelectorRequirement) bool {
			return one.Key == r.Key && one.Operator == r.Operator && slices.Equal(one.Values, r.Values)
		}
		if !slices.ContainsFunc(all, isSame) {
			all = append(all, r)
		}
	}
	return all
}

// hasAllRequirements reports whether t has every requirement of other, in which case merging other into t
// adds nothing.
func hasAllRequirements(t, other *v1.NodeSelectorTerm) bool {
	return len(mergeRequirements(t.MatchExpressions, other.MatchExpressions)) == len(t.MatchExpressions) &&
		len(mergeRequirements(t.MatchFields, other.MatchFields)) == len(t.MatchFields)
}

// matcherOf returns a function that reports whether a node matches one of the terms. Here a nil list matches no node.
func matcherOf(terms []v1.NodeSelectorTerm) func(*v1.Node) bool {
	selector := nodeaffinity.NewLazyErrorNodeSelector(&v1.NodeSelector{NodeSelectorTerms: terms})
	return func(node *v1.Node) bool {
		ok, err := selector.Match(node)
		return ok && err == nil
	}
}

// termForLabels returns a term that requires the given labels to have their values in the map.
func termForLabels(values map[string]string, labels ...string) v1.NodeSelectorTerm {
	var term v1.NodeSelectorTerm
	for _, label := range labels {
		term.MatchExpressions = append(term.MatchExpressions, v1.NodeSelectorRequirement{Key: label, Operator: v1.NodeSelectorOpIn, Values: []string{values[label]}})
	}
	return term
}

// filterTerms keeps only the requirements whose key satisfies keep. If that leaves a term empty, it
// returns nil, which matches every node.
func filterTerms(terms []v1.NodeSelectorTerm, keep func(key string) bool) []v1.NodeSelectorTerm {
	var left []v1.NodeSelectorTerm
	for _, t := range terms {
		t.MatchExpressions = slices.DeleteFunc(slices.Clone(t.MatchExpressions), func(r v1.NodeSelectorRequirement) bool { return !keep(r.Key) })
		t.MatchFields = nil // the only field is the node's name
		if countRequirements(&t) == 0 {
			return nil
		}
		left = append(left, t)
	}
	return left
}

// keysOf returns the sorted label keys that the terms use.
func keysOf(terms []v1.NodeSelectorTerm) []string {
	keys := map[string]bool{}
	for _, t := range terms {
		for _, r := range t.MatchExpressions {
			keys[r.Key] = true
		}
	}
	return slices.Sorted(maps.Keys(keys))
}

// formatValues formats the requirements of terms that all use the same label, such as "a, b; NotIn c". It leaves out
// the key, and the operator In.
func formatValues(terms []v1.NodeSelectorTerm) string {
	var all []string
	for _, t := range terms {
		for _, r := range t.MatchExpressions {
			text := strings.Join(r.Values, ", ")
			if r.Operator != v1.NodeSelectorOpIn {
				text = strings.TrimSpace(string(r.Operator) + " " + text)
			}
			if !slices.Contains(all, text) {
				all = append(all, text)
			}
		}
	}
	return strings.Join(all, "; ")
}
