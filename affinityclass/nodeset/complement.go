package nodeset

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// This file writes the nodes outside some sets as a small node selector. For example:
//
//	sets:    pool=p1, zone=a  OR  pool=p2, zone=a  OR  pool=p3, zone=b
//	result:  pool In [p1, p2], zone NotIn [a]  OR  pool In [p3], zone NotIn [b]  OR  pool NotIn [p1, p2, p3]
//
// It picks one key, here pool. For each value of that key, it solves the smaller problem that remains for the other
// keys. It then merges the values that led to the same term. So the number of terms grows with the zones, and not with
// the pools.
//
// Pools that are selected by one label need one term in total. A second label adds a term for each of its values,
// so a selection by pool, one of 3 zones and one of 4 models needs 17 terms. Each term of the Pod or of its class
// multiplies that number, which the warning about a class that crosses the limit cannot foresee.

// maxComplementSteps limits the work of Complement, which can be exponential. A step is one comparison of a term
// with a value, or one byte of a key of complementer.solved.
const maxComplementSteps = 16_000_000

// Complement returns a selector for exactly the nodes that are in none of the sets, or nil if those are all nodes.
// It returns false if the selector would need more than maxTerms terms or too much work, or if a set allows a range of
// integers, which has no opposite.
//
// No node matches two of the terms. The most general term is last, because Karpenter drops all other required terms
// before it drops a preference.
//
// That last term may not cover every open pool. Karpenter also gives a new node a random value for a custom label
// that a NotIn requirement names and its NodePool lacks. docs/guides/autoscalers.md therefore advises selecting a
// reserved pool by karpenter.sh/nodepool alone. cluster-autoscaler understands every exclusion.
func Complement(maxTerms int, sets ...Set) (*corev1.NodeSelector, bool) {
	var inside []term
	for _, s := range sets {
		inside = slices.AppendSeq(inside, s.terms(unmetered()))
	}
	if len(inside) == 0 {
		return nil, true
	}
	if slices.ContainsFunc(inside, term.hasRange) {
		return nil, false
	}

	c := complementer{maxTerms: maxTerms, meter: &meter{left: maxComplementSteps}, solved: map[string][]term{}}
	outside, ok := c.outside(inside)
	if !ok {
		return nil, false
	}
	slices.SortStableFunc(outside, func(a, b term) int { return cmp.Compare(b.negatedCommonKeys(), a.negatedCommonKeys()) })

	selector := &corev1.NodeSelector{}
	for _, t := range outside {
		written, ok := t.selectorTerms(maxTerms - len(selector.NodeSelectorTerms))
		if !ok {
			return nil, false
		}
		selector.NodeSelectorTerms = append(selector.NodeSelectorTerms, written...)
	}
	return selector, true
}

type complementer struct {
	maxTerms int
	meter    *meter
	solved   map[string][]term // the results of outside, by the IDs of its terms
}

// Two stand-ins complete the values that the terms list for a key. Neither is a valid label value or node name.
const (
	noValue       = "<absent>"
	unlistedValue = "<unlisted>"
)

// outside returns disjoint terms for the nodes that match none of the given terms. It returns false at a limit.
func (c *complementer) outside(inside []term) ([]term, bool) {
	if len(inside) == 0 {
		return []term{nil}, true // a term without constraints has every node
	}
	if slices.ContainsFunc(inside, func(t term) bool { return len(t) == 0 }) {
		return nil, true
	}

	var ids []string
	for _, t := range inside {
		ids = append(ids, t.id())
	}
	slices.Sort(ids)
	problem := strings.Join(slices.Compact(ids), "|")
	if !c.meter.spend(len(problem)) {
		return nil, false
	}
	if result, found := c.solved[problem]; found {
		return result, true
	}

	result, ok := c.split(inside)
	c.solved[problem] = result
	return result, ok
}

// split solves the other keys for each value of one key, and merges the results.
func (c *complementer) split(inside []term) ([]term, bool) {
	key, listed := chooseKey(inside)

	var order []string // the IDs of the terms on the other keys; those for unlistedValue are last
	rests := map[string]term{}
	valuesOf := map[string][]string{}
	for _, value := range append(slices.Clip(listed), noValue, unlistedValue) {
		if value == noValue && key == nodeName {
			continue
		}
		outside, ok := c.outside(termsAllowing(inside, key, value))
		if !ok || !c.meter.spend(len(inside)) {
			return nil, false
		}

		for _, rest := range outside {
			id := rest.id()
			order = append(slices.DeleteFunc(order, func(other string) bool { return other == id }), id)
			rests[id] = rest
			valuesOf[id] = append(valuesOf[id], value)
		}
		if len(order) > c.maxTerms {
			return nil, false
		}
	}

	var result []term
	for _, id := range order {
		result = append(result, rests[id].allowing(key, valuesOf[id], listed))
	}
	return result, true
}

// chooseKey returns the key that most likely identifies a pool, and the sorted values that the terms list for it. That
// is the key in most terms, then the least common one, and then the one with most values. The node's name comes last,
// because a selector term can require only one name.
func chooseKey(terms []term) (string, []string) {
	uses := map[string]int{}
	listed := map[string][]string{}
	for _, t := range terms {
		for i := range t {
			c := &t[i]
			uses[c.key]++
			listed[c.key] = append(append(listed[c.key], c.only...), c.except...)
		}
	}
	for key, list := range listed {
		slices.Sort(list)
		listed[key] = slices.Compact(list)
	}
	delete(uses, nodeName)

	best := slices.MaxFunc(slices.Sorted(maps.Keys(listed)), func(a, b string) int {
		return cmp.Or(
			cmp.Compare(uses[a], uses[b]),
			cmp.Compare(commonness(b), commonness(a)),
			cmp.Compare(len(listed[a]), len(listed[b])))
	})
	return best, listed[best]
}

// commonness ranks the labels of which many pools have the same value. Few nodes, or none, match their opposite. A
// label such as karpenter.sh/nodepool ranks lowest, because all other pools match its opposite.
func commonness(key string) int {
	switch key {
	case corev1.LabelOSStable, corev1.LabelArchStable, corev1.LabelTopologyRegion:
		return 2
	case corev1.LabelTopologyZone:
		return 1
	}
	if strings.HasSuffix(key, "pool") || strings.HasSuffix(key, "nodegroup") {
		return -1
	}
	return 0
}

// termsAllowing returns the terms that allow a value of the key, without their constraint on that key.
func termsAllowing(terms []term, key, value string) (rests []term) {
	for _, t := range terms {
		i, found := t.find(key)
		switch {
		case !found:
			rests = append(rests, t)
		case value == noValue && t[i].absent, value != noValue && t[i].has(value):
			rests = append(rests, slices.Concat(t[:i], t[i+1:]))
		}
	}
	return rests
}

// allowing returns the term with one more key, which may have only the allowed values. Those are a sorted part of
// listed, followed by any of the two stand-ins.
func (t term) allowing(key string, allowed, listed []string) term {
	named := slices.DeleteFunc(slices.Clone(allowed), func(s string) bool { return s == noValue || s == unlistedValue })
	v := exactly(named)
	if slices.Contains(allowed, unlistedValue) {
		v = values{except: slices.DeleteFunc(slices.Clone(listed), v.has)}
	}
	v.absent = slices.Contains(allowed, noValue)

	allowsEverything := !v.listed && len(v.except) == 0 && (v.absent || key == nodeName)
	if allowsEverything {
		return t
	}
	i, _ := t.find(key)
	return slices.Concat(t[:i], term{{key, v}}, t[i:])
}

// id returns a text that is the same only for equal terms. The term must have no range.
func (t term) id() string {
	var id []byte
	for i := range t {
		c := &t[i]
		list := slices.Concat(c.only, c.except)
		id = fmt.Appendf(id, "%s %t %t %d %s;", c.key, c.absent, c.listed, len(list), strings.Join(list, ","))
	}
	return string(id)
}

func (t term) hasRange() bool {
	return slices.ContainsFunc(t, func(c constraint) bool { return c.integer })
}

// negatedCommonKeys adds up the commonness of the keys for which the term rules out values.
func (t term) negatedCommonKeys() (sum int) {
	for i := range t {
		if !t[i].listed {
			sum += commonness(t[i].key)
		}
	}
	return sum
}

// selectorTerms writes the term in the syntax of Kubernetes, or returns false if that takes more than limit terms.
func (t term) selectorTerms(limit int) ([]corev1.NodeSelectorTerm, bool) {
	written := []corev1.NodeSelectorTerm{{}}
	for i := range t {
		var extended []corev1.NodeSelectorTerm
		for _, alternative := range t[i].alternatives() {
			for _, start := range written {
				extended = append(extended, corev1.NodeSelectorTerm{
					MatchExpressions: slices.Concat(start.MatchExpressions, alternative.MatchExpressions),
					MatchFields:      slices.Concat(start.MatchFields, alternative.MatchFields),
				})
			}
		}
		if len(extended) > limit {
			return nil, false
		}
		written = extended
	}
	return written, true
}

// alternatives returns the selector terms whose union is the constraint. Most constraints need only one.
func (c *constraint) alternatives() (terms []corev1.NodeSelectorTerm) {
	if c.key == nodeName {
		return c.nameAlternatives()
	}
	require := func(operator corev1.NodeSelectorOperator, list []string) []corev1.NodeSelectorRequirement {
		return []corev1.NodeSelectorRequirement{{Key: c.key, Operator: operator, Values: list}}
	}

	if c.listed {
		if len(c.only) > 0 {
			terms = append(terms, corev1.NodeSelectorTerm{MatchExpressions: require(corev1.NodeSelectorOpIn, c.only)})
		}
		if c.absent {
			terms = append(terms, corev1.NodeSelectorTerm{MatchExpressions: require(corev1.NodeSelectorOpDoesNotExist, nil)})
		}
		return terms
	}

	var all []corev1.NodeSelectorRequirement
	if !c.absent {
		all = require(corev1.NodeSelectorOpExists, nil)
	}
	if len(c.except) > 0 {
		all = append(all, require(corev1.NodeSelectorOpNotIn, c.except)...)
	}
	return []corev1.NodeSelectorTerm{{MatchExpressions: all}}
}

// nameAlternatives is like alternatives for the node's name. An entry of matchFields takes exactly one value.
func (c *constraint) nameAlternatives() (terms []corev1.NodeSelectorTerm) {
	require := func(operator corev1.NodeSelectorOperator, names ...string) (t corev1.NodeSelectorTerm) {
		for _, name := range names {
			t.MatchFields = append(t.MatchFields, corev1.NodeSelectorRequirement{Key: nodeNameField, Operator: operator, Values: []string{name}})
		}
		return t
	}

	if !c.listed {
		return append(terms, require(corev1.NodeSelectorOpNotIn, c.except...))
	}
	for _, name := range c.only {
		terms = append(terms, require(corev1.NodeSelectorOpIn, name))
	}
	return terms
}
