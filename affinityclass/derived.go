package affinityclass

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// This file derives classes that exist only to be injected: a preference for a class, its tolerations, and its
// exclusion.

// maxPreferenceWeight is the highest weight that Kubernetes accepts for a preferred term.
const maxPreferenceWeight = 100

// AsPreference returns a class that has every node, and prefers the nodes of c. It keeps the tolerations of c, and its
// preferences among those nodes. Its spread is ScheduleAnyway, so injecting it never takes a node from a Pod.
func (c *Class) AsPreference() *Class {
	scheduling := Scheduling{Tolerations: c.scheduling.Tolerations}

	terms := slices.DeleteFunc(slices.Clone(c.scheduling.NodeAffinity.Required.NodeSelectorTerms), isEmptyTerm)
	var preferred []corev1.PreferredSchedulingTerm
	for _, term := range terms {
		preferred = append(preferred, corev1.PreferredSchedulingTerm{Weight: maxPreferenceWeight, Preference: term})
	}

	// A preference of c could draw a Pod to nodes outside c, so combine it with each term. The product is limited,
	// because a record with too many items cannot be read back.
	for _, own := range c.scheduling.NodeAffinity.Preferred {
		if isEmptyTerm(own.Preference) || len(preferred)+len(terms) > MaxInjectedTerms {
			continue
		}
		for _, term := range terms {
			term.MatchExpressions = appendMissing(term.MatchExpressions, own.Preference.MatchExpressions)
			term.MatchFields = appendMissing(term.MatchFields, own.Preference.MatchFields)
			preferred = append(preferred, corev1.PreferredSchedulingTerm{Weight: own.Weight, Preference: term})
		}
	}
	scheduling.NodeAffinity.Preferred = preferred

	for _, spread := range c.scheduling.TopologySpread {
		spread.WhenUnsatisfiable = corev1.ScheduleAnyway
		scheduling.TopologySpread = append(scheduling.TopologySpread, spread)
	}
	return &Class{name: c.name, scheduling: scheduling}
}

// AsTolerations returns a class that has every node, and only the tolerations of c.
func (c *Class) AsTolerations() *Class {
	return &Class{name: c.name, scheduling: Scheduling{Tolerations: c.scheduling.Tolerations}}
}

// Exclusions returns classes that, injected together, leave a Pod exactly the nodes outside c. There is one for
// each term of c: for the term "pool=gpu and zone=a", it has the terms "pool!=gpu" and "zone!=a".
//
// The result is nil if c uses the operator Gt or Lt, which have no opposite.
func (c *Class) Exclusions() []*Class {
	var exclusions []*Class
	for _, term := range c.scheduling.NodeAffinity.Required.NodeSelectorTerms {
		if isEmptyTerm(term) {
			continue
		}
		if slices.ContainsFunc(term.MatchExpressions, isNumeric) {
			return nil
		}

		// negate reads its node only for Gt and Lt, which were ruled out above, so an empty node will do.
		var opposites []corev1.NodeSelectorTerm
		for _, r := range term.MatchExpressions {
			opposites = append(opposites, corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{negate(r, &corev1.Node{})}})
		}
		for _, r := range term.MatchFields {
			opposites = append(opposites, corev1.NodeSelectorTerm{MatchFields: []corev1.NodeSelectorRequirement{negate(r, &corev1.Node{})}})
		}
		exclusions = append(exclusions, classOfTerms(c.name, &corev1.NodeSelector{NodeSelectorTerms: opposites}))
	}
	return exclusions
}

func isNumeric(r corev1.NodeSelectorRequirement) bool {
	return r.Operator == corev1.NodeSelectorOpGt || r.Operator == corev1.NodeSelectorOpLt
}
