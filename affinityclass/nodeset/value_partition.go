package nodeset

import (
	"cmp"
	"math"
	"slices"
)

// This file divides the possible values of a node label into a finite number of groups, so that a
// subset check needs to try only one value from each group.
//
// The check asks whether an inner set of nodes (a Pod's) lies within an outer set (a class's). newUniverse builds
// the groups once, from the outer set. project then converts a constraint of either set to a bit set of groups.

// universe partitions the possible values of one key into atoms: groups of values that no term of
// the outer set distinguishes. Every constraint of the outer set is a union of atoms. The atoms are
// numbered in this order:
//
//	absent      the key is missing; always atom 0
//	integers    for each range between Gt and Lt bounds: one atom for the values
//	            that no constraint mentions, if any, and one per mentioned value
//	words       one atom per mentioned value that is not an integer
//	other       all remaining strings; always the last atom
//
// For example, if the outer set has "cores Gt 3" and "cores In [8, many]", the atoms are: absent, the
// integers 0 to 3, the integers from 4 up except "8", "8", "many", and all other words.
type universe struct {
	key         string
	atoms       []atom
	atomByValue map[string]int32 // atom of each mentioned value
	full        atomSet          // all atoms: the state of a key that the inner term does not mention

	// These have one entry for each integer range.
	starts      []int64 // its smallest integer, ascending from 0
	firstAtom   []int32 // its first atom; one more entry holds the first word atom
	unmentioned []int32 // the atom of its unmentioned integers, or none
}

// atom is either one mentioned value or a group of unmentioned strings.
type atom struct {
	value      string
	isGroup    bool // the atom is a group, and value is unused
	rangeIndex int  // the atom's integer range, or none for words
}

const (
	absent = int32(0) // the atom for a node that lacks the key
	none   = -1       // an index that refers to nothing
)

// newUniverse partitions the values of a key. constraints holds what each outer term allows for it. The atoms are
// added in the order that the comment on universe lists.
func newUniverse(key string, constraints []*values) *universe {
	u := &universe{
		key:         key,
		atoms:       make([]atom, 1), // absent
		atomByValue: map[string]int32{},
		starts:      rangeStarts(constraints),
	}
	integers, words := u.registerMentionedValues(constraints)

	for i := range u.starts {
		integers = u.addRange(i, integers) // leaves those of the later ranges
	}
	u.firstAtom = append(u.firstAtom, u.size()) // marks the end of the last range

	for _, value := range words {
		u.add(atom{value: value, rangeIndex: none})
	}
	u.add(atom{isGroup: true, rangeIndex: none}) // other

	u.full = newAtomSet(u.size())
	for id := range u.size() {
		if id == absent && key == nodeName {
			continue // every node has a name
		}
		u.full.add(id)
	}
	return u
}

// rangeStarts returns 0 and the integers at which some Gt or Lt requirement changes its result.
func rangeStarts(constraints []*values) []int64 {
	starts := []int64{0}
	for _, v := range constraints {
		if !v.integer {
			continue // the constraint has neither Gt nor Lt
		}
		if v.low > 0 {
			starts = append(starts, v.low)
		}
		// high is negative for "Lt 0", which no value satisfies, and is MaxInt64 if there is no Lt.
		if 0 <= v.high && v.high < math.MaxInt64 {
			starts = append(starts, v.high+1)
		}
	}
	slices.Sort(starts)
	return slices.Compact(starts)
}

// integer is a label value and the number that it spells. "8" and "08" spell the same number.
type integer struct {
	n     int64
	value string
}

// registerMentionedValues returns the values that the constraints mention, sorted and split into integers and words.
// It also enters each in atomByValue as none, so that isUnmentioned works before add gives the value its atom.
func (u *universe) registerMentionedValues(constraints []*values) (integers []integer, words []string) {
	for _, v := range constraints {
		for _, list := range [][]string{v.only, v.except} {
			for _, value := range list {
				if _, seen := u.atomByValue[value]; seen {
					continue
				}
				u.atomByValue[value] = none

				if n, ok := parseInteger(value); ok {
					integers = append(integers, integer{n, value})
				} else {
					words = append(words, value)
				}
			}
		}
	}

	slices.Sort(words)
	slices.SortFunc(integers, func(a, b integer) int {
		return cmp.Or(cmp.Compare(a.n, b.n), cmp.Compare(a.value, b.value))
	})
	return integers, words
}

// addRange adds the atoms of range i and returns the integers that belong to later ranges.
func (u *universe) addRange(i int, integers []integer) []integer {
	low, high := u.bounds(i)
	u.firstAtom = append(u.firstAtom, u.size())

	// The range gets a group atom only if it has a value that no constraint mentions.
	group := int32(none)
	if _, ok := findFreeInteger(low, high, u.isUnmentioned, unmetered()); ok {
		group = u.add(atom{isGroup: true, rangeIndex: i})
	}
	u.unmentioned = append(u.unmentioned, group)

	for len(integers) > 0 && integers[0].n <= high {
		u.add(atom{value: integers[0].value, rangeIndex: i})
		integers = integers[1:]
	}
	return integers
}

// add appends an atom and returns its number.
func (u *universe) add(a atom) int32 {
	id := u.size()
	u.atoms = append(u.atoms, a)
	if !a.isGroup {
		u.atomByValue[a.value] = id
	}
	return id
}

func (u *universe) size() int32 { return int32(len(u.atoms)) }

// isUnmentioned reports whether no constraint of the outer set mentions s.
func (u *universe) isUnmentioned(s string) bool {
	_, mentioned := u.atomByValue[s]
	return !mentioned
}

// bounds returns the smallest and largest integer of range i.
func (u *universe) bounds(i int) (low, high int64) {
	if i+1 < len(u.starts) {
		return u.starts[i], u.starts[i+1] - 1
	}
	return u.starts[i], math.MaxInt64
}

// rangeOf returns the index of the range that contains n, which must not be negative.
func (u *universe) rangeOf(n int64) int {
	i, found := slices.BinarySearch(u.starts, n)
	if found {
		return i
	}
	return i - 1
}

// atomOf returns the atom that contains s.
func (u *universe) atomOf(s string) int32 {
	if id, mentioned := u.atomByValue[s]; mentioned {
		return id
	}
	if n, ok := parseInteger(s); ok {
		return u.unmentioned[u.rangeOf(n)] // not none, because s itself is an unmentioned integer of that range
	}
	return u.size() - 1 // other
}

// span returns the half-open interval of atoms whose ranges intersect [low, high].
func (u *universe) span(low, high int64) (from, to int32) {
	if low > high {
		return 0, 0
	}
	return u.firstAtom[u.rangeOf(low)], u.firstAtom[u.rangeOf(high)+1]
}

// project converts v to a set of atoms: those that contain at least one of its strings, and absent
// if v allows it. This loses no information, because every outer constraint includes either all
// strings of an atom or none.
func (u *universe) project(v *values, m *meter) atomSet {
	if !m.spend(1 + len(u.full)/wordsPerStep) {
		return u.full // any set will do, because the search stops once m is exhausted
	}

	set := newAtomSet(u.size())
	if v.absent {
		set.add(absent)
	}
	if v.listed {
		for _, value := range v.only {
			set.add(u.atomOf(value))
		}
		return set
	}
	u.projectUnlisted(set, v, m)
	return set
}

// projectUnlisted does the work of project when v is not an explicit list.
func (u *universe) projectUnlisted(set atomSet, v *values, m *meter) {
	from, to := absent+1, u.size() // every atom but absent
	if v.integer {
		from, to = u.span(v.low, v.high)
	}
	for id := from; id < to && m.spend(1); id++ {
		if u.overlaps(id, v, m) {
			set.add(id)
		}
	}
}

// overlaps reports whether the atom contains a string of v. The atom must not be absent, and v must
// not be an explicit list.
func (u *universe) overlaps(id int32, v *values, m *meter) bool {
	a := u.atoms[id]
	switch {
	case !a.isGroup:
		return v.allowsUnlisted(a.value)
	case a.rangeIndex == none:
		return true // a finite formula cannot exclude every word
	}

	// The atom is a group of integers. If v has neither Gt nor Lt, its bounds are 0 and MaxInt64.
	low, high := u.bounds(a.rangeIndex)
	_, ok := findFreeInteger(max(low, v.low), min(high, v.high), u.freeFor(v), m)
	return ok
}

// freeFor returns a predicate for strings that the outer set does not mention and v does not
// exclude.
func (u *universe) freeFor(v *values) func(string) bool {
	return func(s string) bool { return u.isUnmentioned(s) && v.notExcluded(s) }
}

// atomSet is a bit set over the atoms of one universe.
type atomSet []uint64

func newAtomSet(size int32) atomSet { return make(atomSet, (size+63)/64) }

func (s atomSet) has(atom int32) bool { return s[atom/64]>>(atom%64)&1 != 0 }

func (s atomSet) add(atom int32) { s[atom/64] |= 1 << (atom % 64) }

// intersects reports whether the sets have an atom in common.
func (s atomSet) intersects(other atomSet) bool {
	for i := range s {
		if s[i]&other[i] != 0 {
			return true
		}
	}
	return false
}

// remove deletes the atoms of other from s.
func (s atomSet) remove(other atomSet) {
	for i := range s {
		s[i] &^= other[i]
	}
}
