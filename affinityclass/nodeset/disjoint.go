package nodeset

import "slices"

// maxDisjointParsing limits the size of the set that DisjointFrom parses.
const maxDisjointParsing = 4 * Budget

// DisjointFrom parses s once, and returns a function that reports whether another set provably has no node in common
// with it. Compile the other set in advance.
//
// The check needs no search, because two terms overlap only if they do so on every key. Each call has its own Budget,
// so the result does not depend on how many sets were checked before.
func DisjointFrom(s Set) func(other Set) bool {
	parsing := &meter{left: maxDisjointParsing}
	terms := slices.Collect(s.terms(parsing))

	return func(other Set) bool {
		m := &meter{left: Budget}
		for _, theirs := range other.Compile().union.terms {
			for _, mine := range terms {
				if mine.overlaps(theirs, m) || m.exhausted() {
					return false
				}
			}
		}
		return !parsing.exhausted()
	}
}

// overlaps reports whether a node can match both terms. The result means nothing if m is exhausted.
func (t term) overlaps(other term, m *meter) bool {
	for i := range other {
		m.spend(1)
		if j, found := t.find(other[i].key); found && !t[j].overlaps(&other[i].values, m) {
			return false
		}
	}
	return true
}

// overlaps reports whether both sets allow one string, or an absent key.
func (v *values) overlaps(other *values, m *meter) bool {
	if v.absent && other.absent {
		return true
	}

	// Walk the shorter list.
	if other.listed && (!v.listed || len(other.only) < len(v.only)) {
		v, other = other, v
	}
	if v.listed {
		m.spend(len(v.only))
		return slices.ContainsFunc(v.only, other.has)
	}

	if !v.integer && !other.integer {
		return true // the two lists of exceptions cannot cover every string
	}
	isFree := func(s string) bool { return v.notExcluded(s) && other.notExcluded(s) }
	_, found := findFreeInteger(max(v.low, other.low), min(v.high, other.high), isFree, m)
	return found
}
