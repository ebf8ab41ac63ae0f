package nodeset

import (
	"cmp"
	"math"
	"slices"
)

// This file divides the possible values of a node label into a finite number of groups, so that a
// subset check needs to try only one value from each group.

// universe partitions the possible values of one key into atoms: groups of values that no term of
// the outer set distinguishes. Every constraint of the outer set is a union of atoms. The atoms are
// numbered in this order:
//
//	absent      the key is missing; always atom 0
//	integers    for each range between Gt and Lt bounds: one atom for the values
//	            that no constraint mentions, if any, and one per mentioned value
//	words       one atom per mentioned value that is not an integer
//	other       all remaining strings; always the last atom
type universe struct {
	key   string
	atoms []atom
	at    map[string]int32 // atom of each mentioned value
	cuts  []int64          // start of each integer range, ascending from 0
	first []int32          // first atom of each range, followed by the first word atom
	gap   []int32          // per range, the atom of its unmentioned integers, or none
	full  atomSet          // all atoms: the state of a key that the inner term does not mention
}

// atom is either one mentioned value or, if fresh is set, a group of unmentioned strings. The field
// in is the index of its integer range, or none for words.
type atom struct {
	value string
	fresh bool
	in    int
}

const (
	absent = int32(0)
	none   = -1
)

func newUniverse(key string, limits []*values) *universe {
	u := &universe{key: key, at: map[string]int32{}, cuts: rangeStarts(limits), atoms: make([]atom, 1)}
	integers, words := u.mentionedValues(limits)
	for i := range u.cuts {
		integers = u.addRange(i, integers)
	}
	u.first = append(u.first, int32(len(u.atoms)))
	for _, value := range words {
		u.add(atom{value: value, in: none})
	}
	u.add(atom{fresh: true, in: none})
	u.full = newAtomSet(u.size())
	for id := range u.size() {
		if id != absent || key != nodeName {
			u.full.add(id)
		}
	}
	return u
}

// rangeStarts returns 0 and the integers at which some Gt or Lt requirement changes its result.
func rangeStarts(limits []*values) []int64 {
	list := []int64{0}
	for _, v := range limits {
		if v.integer && v.low > 0 {
			list = append(list, v.low)
		}
		if v.integer && 0 <= v.high && v.high < math.MaxInt64 {
			list = append(list, v.high+1)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

type integer struct {
	n     int64
	value string
}

// mentionedValues returns the values that the constraints mention, sorted and split into integers
// and words.
func (u *universe) mentionedValues(limits []*values) (integers []integer, words []string) {
	for _, v := range limits {
		for _, list := range [][]string{v.only, v.except} {
			for _, value := range list {
				if _, seen := u.at[value]; seen {
					continue
				}
				u.at[value] = none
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
	u.first, u.gap = append(u.first, int32(len(u.atoms))), append(u.gap, none)
	if _, ok := findFreeInteger(low, high, u.isUnmentioned, unmetered()); ok {
		u.gap[i] = u.add(atom{fresh: true, in: i})
	}
	for ; len(integers) > 0 && integers[0].n <= high; integers = integers[1:] {
		u.add(atom{value: integers[0].value, in: i})
	}
	return integers
}

func (u *universe) add(a atom) int32 {
	id := u.size()
	u.atoms = append(u.atoms, a)
	if !a.fresh {
		u.at[a.value] = id
	}
	return id
}

func (u *universe) size() int32 { return int32(len(u.atoms)) }

// isUnmentioned reports whether no constraint of the outer set mentions s.
func (u *universe) isUnmentioned(s string) bool {
	_, held := u.at[s]
	return !held
}

// bounds returns the smallest and largest integer of range i.
func (u *universe) bounds(i int) (low, high int64) {
	if i+1 < len(u.cuts) {
		return u.cuts[i], u.cuts[i+1] - 1
	}
	return u.cuts[i], math.MaxInt64
}

// rangeOf returns the index of the range that contains n.
func (u *universe) rangeOf(n int64) int {
	i, found := slices.BinarySearch(u.cuts, n)
	if found {
		return i
	}
	return i - 1
}

// atomOf returns the atom that contains s.
func (u *universe) atomOf(s string) int32 {
	if id, held := u.at[s]; held {
		return id
	}
	if n, ok := parseInteger(s); ok {
		return u.gap[u.rangeOf(n)]
	}
	return u.size() - 1
}

// span returns the half-open interval of atoms whose ranges intersect [low, high].
func (u *universe) span(low, high int64) (from, to int32) {
	if low > high {
		return 0, 0
	}
	return u.first[u.rangeOf(low)], u.first[u.rangeOf(high)+1]
}

// project converts v to a set of atoms: those that contain at least one of its strings, and absent
// if v allows it. This loses no information, because every outer constraint includes either all
// strings of an atom or none.
func (u *universe) project(v *values, m *meter) atomSet {
	if !m.spend(1 + len(u.full)/wordsPerStep) {
		return u.full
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
	from, to := int32(1), u.size()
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
	case !a.fresh:
		return v.allowsUnlisted(a.value)
	case a.in == none:
		return true // a finite formula cannot exclude every word
	}
	low, high := u.bounds(a.in)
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
