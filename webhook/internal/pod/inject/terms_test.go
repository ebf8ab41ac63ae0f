package inject

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestExtends_ComparesRequirements(t *testing.T) {
	// selector repeats a term that requires the label keys.
	selector := func(terms int, keys ...string) *corev1.NodeSelector {
		var term corev1.NodeSelectorTerm
		for _, key := range keys {
			term.MatchExpressions = append(term.MatchExpressions, corev1.NodeSelectorRequirement{Key: key, Operator: corev1.NodeSelectorOpExists})
		}
		return &corev1.NodeSelector{NodeSelectorTerms: slices.Repeat([]corev1.NodeSelectorTerm{term}, terms)}
	}
	onNode := func(name string) *corev1.NodeSelector {
		field := corev1.NodeSelectorRequirement{Key: "metadata.name", Operator: corev1.NodeSelectorOpIn, Values: []string{name}}
		return &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchFields: []corev1.NodeSelectorRequirement{field}}}}
	}
	disk, large := selector(1, "disk"), selector(maxComparedRequirements, "disk")

	for name, tt := range map[string]struct {
		terms, base *corev1.NodeSelector
		want        bool
	}{
		"more requirements":  {selector(1, "disk", "rack"), disk, true},
		"fewer requirements": {disk, selector(1, "disk", "rack"), false},
		"another node":       {onNode("n1"), onNode("n2"), false},
		"no base":            {disk, nil, true},
		"no terms":           {nil, disk, false},
		"large terms":        {large, disk, false},
		"large base":         {disk, large, false},
		"large and equal":    {large, large.DeepCopy(), true},
	} {
		if got := extends(tt.terms, tt.base); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}
