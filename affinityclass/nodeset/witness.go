package nodeset

import (
	"maps"
	"slices"
)

// This file builds the example node (the witness) that shows that one set of nodes is not a subset
// of another.

// recordWitness saves a witness from the current state, whose minimal point is outside the outer
// set. Keys are absent wherever the state allows.
func (s *search) recordWitness() {
	if !s.m.spend(1 + len(s.state)/keysPerStep + len(s.inner)) {
		return
	}
	w := &Witness{Labels: map[string]string{}}
	for i := range s.inner {
		l := &s.inner[i]
		if _, ok := s.outer.index[l.key]; !ok && !l.absent {
			w.set(l.key, s.pickFreeValue(&l.values))
		}
	}
	for key, u := range s.outer.keys {
		if s.needsKey(u, s.state[key]) {
			w.set(u.key, s.pickValue(u, s.state[key]))
		}
	}
	if s.m.exhausted() {
		return // the budget ran out while choosing a value, which may be wrong
	}
	s.witness, s.witnessTerm, s.best = w, s.inner, s.labels
}

// needsKey reports whether the witness must set a key of the outer set: a label that cannot be
// absent, or the name if it is restricted.
func (s *search) needsKey(u *universe, state atomSet) bool {
	if u.key != nodeName {
		return !state.has(absent)
	}
	_, limited := s.inner.find(nodeName)
	return limited || !slices.Equal(state, u.full)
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
	chosen, least := int32(none), worstRank+1
	for id := range u.size() {
		if r := u.rank(id); state.has(id) && r < least {
			chosen, least = id, r
		}
	}
	return s.exampleValue(u, chosen, v)
}

const worstRank = 3

// rank orders atoms by how helpful they are in a message, lowest first: a value from the outer
// formula, an integer next to a bound, any word, any integer.
func (u *universe) rank(id int32) int {
	switch a := u.atoms[id]; {
	case !a.fresh:
		return 0
	case a.in == none:
		return 2
	case len(u.cuts) > 1:
		return 1
	}
	return worstRank
}

// exampleValue returns a string that is in both the atom and v, which must not be an explicit list.
func (s *search) exampleValue(u *universe, id int32, v *values) string {
	a := u.atoms[id]
	switch {
	case !a.fresh:
		return a.value
	case a.in == none:
		return findFreeWord(u.freeFor(v), s.m)
	}
	low, high := u.bounds(a.in)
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
	for dropped := true; dropped; {
		dropped = false
		for _, key := range slices.Sorted(maps.Keys(w.Labels)) {
			if !s.witnessTerm.valuesFor(key).absent {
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

func (t term) mayContain(w *Witness, m *meter) bool {
	for i := range t {
		l := &t[i]
		if !m.spend(1) {
			return true
		}
		if l.key == nodeName {
			if w.Name != "" && !l.has(w.Name) {
				return false
			}
			continue
		}
		value, ok := w.Labels[l.key]
		if ok && !l.has(value) || !ok && !l.absent {
			return false
		}
	}
	return true
}
