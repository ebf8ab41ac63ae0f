package surge

import (
	"maps"
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
)

// conjunction matches what both lists of alternatives match, where nil matches all. An
// alternative that asks more than another is left out, so the same asked twice is asked
// once.
func conjunction(a, b []v1.NodeSelectorTerm) []v1.NodeSelectorTerm {
	if a == nil || b == nil {
		return slices.Concat(a, b)
	}
	both := []v1.NodeSelectorTerm{}
	for i := range a {
		for j := range b {
			if asks(&a[i]) == 0 || asks(&b[j]) == 0 {
				continue // an empty term matches nothing, and joined to another it would
			}
			next := v1.NodeSelectorTerm{MatchExpressions: merge(a[i].MatchExpressions, b[j].MatchExpressions), MatchFields: merge(a[i].MatchFields, b[j].MatchFields)}
			if slices.ContainsFunc(both, func(t v1.NodeSelectorTerm) bool { return covers(&next, &t) }) {
				continue
			}
			both = append(slices.DeleteFunc(both, func(t v1.NodeSelectorTerm) bool { return covers(&t, &next) }), next)
		}
	}
	return both
}

func asks(t *v1.NodeSelectorTerm) int { return len(t.MatchExpressions) + len(t.MatchFields) }

// merge is both lists of requirements, each once.
func merge(a, b []v1.NodeSelectorRequirement) []v1.NodeSelectorRequirement {
	all := slices.Clone(a)
	for _, r := range b {
		if !includes(all, r) {
			all = append(all, r)
		}
	}
	return all
}

func includes(all []v1.NodeSelectorRequirement, r v1.NodeSelectorRequirement) bool {
	return slices.ContainsFunc(all, func(one v1.NodeSelectorRequirement) bool { return equality.Semantic.DeepEqual(one, r) })
}

// covers says whether a term asks all that another does.
func covers(t, other *v1.NodeSelectorTerm) bool {
	return len(merge(t.MatchExpressions, other.MatchExpressions)) == len(t.MatchExpressions) && len(merge(t.MatchFields, other.MatchFields)) == len(t.MatchFields)
}

// meets says whether a node matches one of the alternatives.
func meets(node *v1.Node, terms []v1.NodeSelectorTerm) bool {
	ok, err := nodeaffinity.NewLazyErrorNodeSelector(&v1.NodeSelector{NodeSelectorTerms: terms}).Match(node)
	return ok && err == nil
}

// sameAs asks for these values of some labels.
func sameAs(values map[string]string, labels ...string) v1.NodeSelectorTerm {
	var term v1.NodeSelectorTerm
	for _, label := range labels {
		term.MatchExpressions = append(term.MatchExpressions, v1.NodeSelectorRequirement{Key: label, Operator: v1.NodeSelectorOpIn, Values: []string{values[label]}})
	}
	return term
}

// only is what the alternatives ask of some labels; nil, which is all nodes, where one of them
// asks nothing of these.
func only(terms []v1.NodeSelectorTerm, of func(key string) bool) []v1.NodeSelectorTerm {
	var left []v1.NodeSelectorTerm
	for _, t := range terms {
		t.MatchExpressions = slices.DeleteFunc(slices.Clone(t.MatchExpressions), func(r v1.NodeSelectorRequirement) bool { return !of(r.Key) })
		t.MatchFields = nil // the one field is the name
		if asks(&t) == 0 {
			return nil
		}
		left = append(left, t)
	}
	return left
}

// keysOf are the labels of which something is asked, sorted.
func keysOf(terms []v1.NodeSelectorTerm) []string {
	keys := map[string]bool{}
	for _, t := range terms {
		for _, r := range t.MatchExpressions {
			keys[r.Key] = true
		}
	}
	return slices.Sorted(maps.Keys(keys))
}

// valuesOf is what is asked of one label, for people: its values, or the operator before
// them where it is not In.
func valuesOf(terms []v1.NodeSelectorTerm) string {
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
