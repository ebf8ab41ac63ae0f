package nodeset

import (
	"maps"
	"slices"
)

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
