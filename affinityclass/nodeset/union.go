package nodeset

import (
	"maps"
	"slices"
)

// union is a compiled OR of terms, ready for use as an outer set.
type union struct {
	terms    []term
	keys     []*universe      // sorted by key
	index    map[string]int32 // maps a key to its index in keys
	boxes    []box            // one per term
	all      []int32          // every index into boxes
	literals literals
}

// box is a term expressed in atoms, with one side per constraint.
type box []side

// side splits the atoms of one key into those inside the box and those outside it.
type side struct {
	key     int32
	in, out atomSet
}

func compile(terms []term) *union {
	c := &union{terms: terms, index: map[string]int32{}, literals: newLiterals(terms)}
	limits := map[string][]*values{}
	for _, t := range terms {
		for i := range t {
			limits[t[i].key] = append(limits[t[i].key], &t[i].values)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(limits)) {
		c.index[key] = int32(len(c.keys))
		c.keys = append(c.keys, newUniverse(key, limits[key]))
	}
	for i, t := range terms {
		c.all = append(c.all, int32(i))
		c.boxes = append(c.boxes, c.box(t))
	}
	return c
}

func (c *union) box(t term) box {
	b := make(box, 0, len(t))
	for i := range t {
		key := c.index[t[i].key]
		u := c.keys[key]
		in, out := u.project(&t[i].values, unmetered()), slices.Clone(u.full)
		out.remove(in)
		b = append(b, side{key, in, out})
	}
	return b
}

func (c *union) yield(yield func(term) bool) {
	for _, t := range c.terms {
		if !yield(t) {
			return
		}
	}
}
