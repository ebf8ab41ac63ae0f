package nodeset

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// This file represents one node selector term as the values that it allows for each label key.
// A Pod's nodeSelector applies to each of its terms. So it is parsed into a term too, called pairs, and merged into
// each of them. The work is charged to a meter, which counts the steps that a subset check has left.

// nodeNameField is the only node field that matchFields supports.
const nodeNameField = "metadata.name"

// nodeName is the key that represents the node's name in a term. No label has the empty key.
const nodeName = ""

// constraint is the set of values that a term allows for one key.
type constraint struct {
	key string
	values
}

// term is a conjunction of constraints, one per key, sorted by key. Any combination of allowed
// values describes a node that matches the term.
type term []constraint

// valuesFor returns the values that the term allows for a key.
func (t term) valuesFor(key string) *values {
	if i, found := t.find(key); found {
		return &t[i].values
	}
	return &unconstrained(key).values
}

func (t term) find(key string) (i int, found bool) {
	return slices.BinarySearchFunc(t, key, func(c constraint, key string) int { return cmp.Compare(c.key, key) })
}

// keyRequirement is one parsed requirement: its key, and a function that narrows that key's values.
type keyRequirement struct {
	key   string
	apply func(*values)
}

// isAlwaysTrue reports whether every node meets the requirement. Only parseField returns such a requirement.
func (r keyRequirement) isAlwaysTrue() bool { return r.apply == nil }

// parseTerm parses a term and combines it with the nodeSelector pairs. It returns false if m is
// exhausted or the term matches no node, because it is empty, invalid or contradictory.
func parseTerm(from *corev1.NodeSelectorTerm, pairs term, m *meter) (term, bool) {
	if len(from.MatchExpressions)+len(from.MatchFields) == 0 {
		return nil, false
	}

	requirements, ok := parseRequirements(from, m)
	if !ok {
		return nil, false
	}
	slices.SortStableFunc(requirements, func(a, b keyRequirement) int { return cmp.Compare(a.key, b.key) })
	return mergeRequirements(pairs, requirements, m)
}

// mergeRequirements merges two lists that are sorted by key into one term. It returns false if the
// result is contradictory or m is exhausted.
func mergeRequirements(pairs term, requirements []keyRequirement, m *meter) (term, bool) {
	if !m.spend(len(pairs)) {
		return nil, false
	}

	merged := make(term, 0, len(pairs)+len(requirements))
	for len(requirements) > 0 {
		key := requirements[0].key

		// Copy the pairs with smaller keys, which no requirement mentions.
		for len(pairs) > 0 && pairs[0].key < key {
			merged = append(merged, pairs[0])
			pairs = pairs[1:]
		}

		// Intersect the pair and all requirements that have this key.
		allowed := unconstrained(key)
		if len(pairs) > 0 && pairs[0].key == key {
			allowed.applyIn(pairs[0].only) // a pair allows a list of exactly one value
			pairs = pairs[1:]
		}
		for len(requirements) > 0 && requirements[0].key == key {
			requirements[0].apply(&allowed.values)
			requirements = requirements[1:]
		}
		allowed.normalize()

		if allowed.isEmpty(m) {
			return nil, false
		}
		merged = append(merged, *allowed)
	}
	merged = append(merged, pairs...) // those with keys after the last requirement
	return merged, !m.exhausted()
}

// unconstrained returns the constraint for a key that a term does not mention.
func unconstrained(key string) *constraint {
	if key == nodeName {
		return &constraint{key, anyName()}
	}
	return &constraint{key, anyLabelValue()}
}

// parseNodeSelector converts a nodeSelector to a term. It returns false if m is exhausted or a key
// or value is invalid. Kubernetes does not validate these pairs when matching; an invalid one
// matches no node.
func parseNodeSelector(labels map[string]string, m *meter) (term, bool) {
	if !m.spend(costParse * len(labels)) {
		return nil, false
	}

	t := make(term, 0, len(labels))
	list := make([]string, 0, len(labels)) // one backing array for the single value of every key
	for key, value := range labels {
		if !isLabelKey(key) || !isLabelValue(value) {
			return nil, false
		}
		list = append(list, value)
		t = append(t, constraint{key, exactly(list[len(list)-1:])})
	}
	slices.SortFunc(t, func(a, b constraint) int { return cmp.Compare(a.key, b.key) })
	return t, true
}
