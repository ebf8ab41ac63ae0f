package nodeset

import (
	"maps"
	"math"
	"slices"
)

// This file builds the example node (the witness) that shows that one set of nodes is not a subset
// of another.
// It is the last step of the search in search.go, which defines the state. The witness is a node of the inner
// set that is outside the outer set. An atom is a group of label values that the outer set does not
// distinguish, so the witness needs one concrete value from an atom for each label. A universe holds the atoms of
// one key, and the state holds the atoms that are still possible for each key.

// recordWitness saves a witness from the current state. The caller has established that the state's
// node with the fewest labels is outside the outer set, so keys are absent wherever the state allows.
func (s *search) recordWitness() {
	if !s.m.spend(1 + len(s.state)/keysPerStep + len(s.inner)) {
		return
	}
	w := &Witness{Labels: map[string]string{}}

	// Keys that only the inner term mentions can have any value that it allows.
	for i := range s.inner {
		c := &s.inner[i]
		_, inOuter := s.outer.index[c.key]
		needsValue := !c.absent // absent means that the term allows a node without the key
		if !inOuter && needsValue {
			w.set(c.key, s.pickFreeValue(&c.values))
		}
	}

	// Keys of the outer set must have a value from the state.
	for i, u := range s.outer.keys {
		if s.needsKey(u, s.state[i]) {
			w.set(u.key, s.pickValue(u, s.state[i]))
		}
	}

	if s.m.exhausted() {
		return // the budget ran out while choosing a value, which may be wrong
	}
	s.witness = w
	s.witnessTerm = s.inner
	s.best = s.labels // the number of labels that a later witness must beat
}

// needsKey reports whether the witness must set a key of the outer set: a label that cannot be
// absent, or the name if it is restricted.
func (s *search) needsKey(u *universe, state atomSet) bool {
	if u.key != nodeName {
		return !state.has(absent)
	}
	_, restrictedByInner := s.inner.find(nodeName)
	restrictedBySearch := !slices.Equal(state, u.full)
	return restrictedByInner || restrictedBySearch
}

func (w *Witness) set(key, value string) {
	if key == nodeName {
		w.Name = value
		return
	}
	w.Labels[key] = value
}

// pickValue chooses a string that both the inner term and the state allow. It prefers a value that
// the inner term lists, and otherwise uses the atom with the best rank.
func (s *search) pickValue(u *universe, state atomSet) string {
	v := s.inner.valuesFor(u.key)
	for _, value := range v.only {
		if state.has(u.atomOf(value)) {
			return value
		}
	}

	chosen := int32(none)
	bestRank := math.MaxInt
	for id := range u.size() {
		rank := u.rank(id)
		if state.has(id) && rank < bestRank {
			chosen = id
			bestRank = rank
		}
	}
	return s.exampleValue(u, chosen, v)
}

// The ranks of atoms, by how helpful their values are in a message. The lowest is the best.
const (
	rankMentioned   = iota // a value from the outer formula
	rankNextToBound        // an integer next to a bound of Gt or Lt
	rankAnyWord
	rankAnyInteger
)

func (u *universe) rank(id int32) int {
	a := u.atoms[id]
	switch {
	case !a.isGroup:
		return rankMentioned
	case a.rangeIndex == none:
		return rankAnyWord
	case len(u.starts) > 1: // a bound splits the integers into several ranges
		return rankNextToBound
	default:
		return rankAnyInteger
	}
}

// exampleValue returns a string that is in both the atom and v, which must not be an explicit list.
func (s *search) exampleValue(u *universe, id int32, v *values) string {
	a := u.atoms[id]
	switch {
	case !a.isGroup:
		return a.value
	case a.rangeIndex == none:
		return findFreeWord(u.freeFor(v), s.m)
	}

	low, high := u.bounds(a.rangeIndex)
	value, _ := findFreeInteger(max(low, v.low), min(high, v.high), u.freeFor(v), s.m)
	return value
}

// pickFreeValue chooses a string for a key that the outer set does not mention.
func (s *search) pickFreeValue(v *values) string {
	switch {
	case v.listed:
		return v.only[0]
	case v.integer:
		value, _ := findFreeInteger(v.low, v.high, v.notExcluded, s.m)
		return value
	}
	return findFreeWord(v.notExcluded, s.m)
}

// shrink removes unnecessary labels from a witness. It is needed when the budget ran out before the
// search found a smallest one. A label stays if the inner term requires it, or if the node might be
// in the outer set without it.
func (s *search) shrink(m *meter) {
	w := s.witness

	// Dropping one label can make another unnecessary, so repeat until nothing changes.
	for dropped := true; dropped; {
		dropped = false
		for _, key := range slices.Sorted(maps.Keys(w.Labels)) {
			requiredByInner := !s.witnessTerm.valuesFor(key).absent
			if requiredByInner {
				continue
			}

			value := w.Labels[key]
			delete(w.Labels, key)
			if s.outer.mayContain(w, m) {
				w.Labels[key] = value
			} else {
				dropped = true
			}
		}
	}
}

// mayContain reports whether the witness node can be in the set. A witness without a name stands
// for any name. It returns true if m is exhausted.
func (c *union) mayContain(w *Witness, m *meter) bool {
	for _, t := range c.terms {
		if t.mayContain(w, m) {
			return true
		}
	}
	return m.exhausted()
}

// mayContain is like union.mayContain for one term.
func (t term) mayContain(w *Witness, m *meter) bool {
	for i := range t {
		c := &t[i]
		if !m.spend(1) {
			return true
		}

		if c.key == nodeName {
			if w.Name != "" && !c.has(w.Name) {
				return false
			}
			continue
		}

		allowed := c.absent
		if value, present := w.Labels[c.key]; present {
			allowed = c.has(value)
		}
		if !allowed {
			return false
		}
	}
	return true
}
