package cluster

import (
	"iter"
	"slices"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
)

// This file narrows the Pods that a selector may match, and the terms that may match a Pod. Without that, placing one Pod
// takes time in proportion to the size of its namespace. The caller must still test each candidate.
//
// Both indexes follow a list that only grows. Each call gets the list, and indexes its new elements.

// minIndexed is the length from which an index is faster than testing every element.
const minIndexed = 24

type label struct{ key, value string }

// requiredLabels yields the labels that every Pod has which a selector matches.
func requiredLabels(selector labels.Selector) iter.Seq[label] {
	return func(yield func(label) bool) {
		requirements, _ := selector.Requirements()
		for _, r := range requirements {
			listsValues := slices.Contains([]selection.Operator{selection.Equals, selection.DoubleEquals, selection.In}, r.Operator())
			if values := r.ValuesUnsorted(); listsValues && len(values) == 1 && !yield(label{r.Key(), values[0]}) {
				return
			}
		}
	}
}

// labelIndex has each element under all its labels.
type labelIndex[T interface{ labelSet() labelSet }] struct {
	byLabel map[label][]T
	indexed int
}

func (g *labelGroup) labelSet() labelSet { return g.Labels }
func (p *Placed) labelSet() labelSet     { return p.Group.Labels }

// candidates returns the elements of the list that the selector may match.
func (x *labelIndex[T]) candidates(list []T, selector labels.Selector) []T {
	if x.byLabel == nil {
		x.byLabel = map[label][]T{}
	}
	for _, each := range list[x.indexed:] {
		for key, value := range each.labelSet().all() {
			x.byLabel[label{key, value}] = append(x.byLabel[label{key, value}], each)
		}
	}
	x.indexed = len(list)

	fewest := list
	for required := range requiredLabels(selector) {
		if found := x.byLabel[required]; len(found) < len(fewest) {
			fewest = found
		}
	}
	return fewest
}

// termIndex has each term under one label that it requires, or else under the zero label.
type termIndex[T interface{ selector() labels.Selector }] struct {
	byLabel map[label][]T
	indexed int
}

func (t *sharedTerm) selector() labels.Selector { return t.Selector }

// eachCandidate calls f for the terms of the list that may match a Pod with the given labels.
func (x *termIndex[T]) eachCandidate(list []T, podLabels labels.Set, f func(T)) {
	if x.byLabel == nil {
		x.byLabel = map[label][]T{}
	}
	for _, term := range list[x.indexed:] {
		var rarest label
		for required := range requiredLabels(term.selector()) {
			if rarest == (label{}) || len(x.byLabel[required]) < len(x.byLabel[rarest]) {
				rarest = required
			}
		}
		x.byLabel[rarest] = append(x.byLabel[rarest], term)
	}
	x.indexed = len(list)

	for _, term := range x.byLabel[label{}] {
		f(term)
	}
	for key, value := range podLabels {
		if key == "" { // not a valid key, and it would find the terms above again
			continue
		}
		for _, term := range x.byLabel[label{key, value}] {
			f(term)
		}
	}
}

// ensureEntry returns the entry of a map, and adds a zero value if there is none.
func ensureEntry[K comparable, V any](entries map[K]*V, key K) *V {
	if entries[key] == nil {
		entries[key] = new(V)
	}
	return entries[key]
}
