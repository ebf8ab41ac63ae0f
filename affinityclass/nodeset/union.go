package nodeset

import (
	"maps"
	"slices"
)

// This file compiles a list of alternative node selector terms, so that other sets of nodes can be
// checked against it. For each label key, the values that no term distinguishes form one atom. A term then
// becomes a box, which lists the atoms that it allows for each key. The package comment has an example.

// union is a compiled OR of terms, ready for use as an outer set: one that other sets are checked against.
type union struct {
	terms    []term
	keys     []*universe      // the atoms of each label key, sorted by key
	index    map[string]int32 // maps a key to its index in keys
	boxes    []box            // one per term
	all      []int32          // every index into boxes
	literals literals         // the fast path for a Pod whose nodeSelector alone satisfies a term
}

// box is a term expressed in atoms, with one side per constraint.
type box []side

// side splits the atoms of one key into those inside the box and those outside it.
type side struct {
	key     int32 // index into union.keys
	in, out atomSet
}

// compile divides the values of each key into atoms, and expresses each term in those atoms.
func compile(terms []term) *union {
	c := &union{terms: terms, index: map[string]int32{}, literals: newLiterals(terms)}

	valuesByKey := map[string][]*values{}
	for _, t := range terms {
		for i := range t {
			key := t[i].key
			valuesByKey[key] = append(valuesByKey[key], &t[i].values)
		}
	}

	for _, key := range slices.Sorted(maps.Keys(valuesByKey)) {
		c.index[key] = int32(len(c.keys))
		c.keys = append(c.keys, newUniverse(key, valuesByKey[key]))
	}

	for i, t := range terms {
		c.all = append(c.all, int32(i))
		c.boxes = append(c.boxes, c.box(t))
	}
	return c
}

// box expresses a term in atoms.
func (c *union) box(t term) box {
	b := make(box, 0, len(t))
	for i := range t {
		key := c.index[t[i].key]
		u := c.keys[key]
		in := u.project(&t[i].values, unmetered()) // the atoms that the constraint allows
		out := slices.Clone(u.full)
		out.remove(in)
		b = append(b, side{key, in, out})
	}
	return b
}

// yield passes each term to an iterator's yield function, until that returns false.
func (c *union) yield(yield func(term) bool) {
	for _, t := range c.terms {
		if !yield(t) {
			return
		}
	}
}

// literals indexes the terms that are equivalent to a nodeSelector. It finds whether a Pod's
// nodeSelector contains all pairs of some term, at a cost that does not grow with the number of
// classes.
type literals struct {
	all   bool              // some term is empty and so matches every node
	keys  []string          // distinct first keys of the terms
	first map[pair][][]pair // maps a pair to the remaining pairs of each term that starts with it
}

type pair struct{ key, value string }

func newLiterals(terms []term) literals {
	l := literals{first: map[pair][][]pair{}}
	for _, t := range terms {
		pairs, ok := literalPairs(t)
		if !ok {
			continue
		}
		if len(pairs) == 0 {
			l.all = true
			continue
		}
		l.first[pairs[0]] = append(l.first[pairs[0]], pairs[1:])
		l.keys = append(l.keys, pairs[0].key)
	}

	slices.Sort(l.keys)
	l.keys = slices.Compact(l.keys)
	return l
}

// literalPairs returns the label pairs of a term, or false if a nodeSelector cannot express the
// term. A node name requirement becomes a pair with the empty key, which no valid nodeSelector has.
func literalPairs(t term) (pairs []pair, ok bool) {
	for i := range t {
		c := &t[i]
		allowsOneValue := c.listed && len(c.only) == 1
		if !allowsOneValue {
			return nil, false
		}
		pairs = append(pairs, pair{c.key, c.only[0]})
	}
	return pairs, true
}

// contain reports whether every node with these labels matches one of the indexed terms.
func (l *literals) contain(labels map[string]string) bool {
	if l.all {
		return true
	}

	for _, key := range l.keys {
		value, ok := labels[key]
		if !ok {
			continue
		}
		for _, rest := range l.first[pair{key, value}] {
			if hasAllPairs(labels, rest) {
				return true
			}
		}
	}
	return false
}

func hasAllPairs(labels map[string]string, pairs []pair) bool {
	for _, p := range pairs {
		if value, ok := labels[p.key]; !ok || value != p.value {
			return false
		}
	}
	return true
}
