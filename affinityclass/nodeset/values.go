package nodeset

import (
	"math"
	"slices"
)

// values is the set of values allowed for one key. It is either an explicit list, or all strings
// except some, optionally restricted to a range of integers. It may also allow the key to be
// absent. Every conjunction of requirements on a key has this form.
type values struct {
	absent bool // the key may be missing

	// If listed is true, the set consists of the values in only.
	listed bool
	only   []string // sorted

	// Otherwise it consists of all strings that are not in except.
	except    []string // sorted
	integer   bool     // the strings must also be integers from low to high
	low, high int64    // inclusive; low starts at 0, because a label value cannot be negative
}

// anyLabelValue returns the values of an unconstrained label.
func anyLabelValue() values { return values{absent: true, high: math.MaxInt64} }

// anyName returns the values of an unconstrained node name, which is never absent.
func anyName() values { return values{high: math.MaxInt64} }

// exactly returns the set that contains only the given sorted values.
func exactly(only []string) values { return values{listed: true, only: only} }

// applyIn intersects the set with list.
func (v *values) applyIn(list []string) {
	list = slices.Clone(list)
	slices.Sort(list)
	if v.listed {
		list = slices.DeleteFunc(list, func(s string) bool { return !contains(v.only, s) })
	}

	v.absent = false
	v.listed = true
	v.only = slices.Compact(list)
}

// applyNotIn removes list from the set. An absent key satisfies NotIn.
func (v *values) applyNotIn(list []string) { v.except = append(v.except, list...) }

// applyExists disallows an absent key.
func (v *values) applyExists() { v.absent = false }

// applyDoesNotExist removes every string from the set.
func (v *values) applyDoesNotExist() {
	v.listed = true
	v.only = nil
}

// applyGt keeps only integers greater than n. An absent key satisfies neither Gt nor Lt.
func (v *values) applyGt(n int64) {
	v.absent = false
	v.integer = true
	if n == math.MaxInt64 {
		v.applyDoesNotExist() // no integer is greater, and n+1 would overflow
		return
	}
	v.low = max(v.low, n+1)
}

// applyLt keeps only integers less than n.
func (v *values) applyLt(n int64) {
	v.absent = false
	v.integer = true
	v.high = min(v.high, n-1)
}

// normalize must be called after the apply methods and before the set is read.
func (v *values) normalize() {
	slices.Sort(v.except)
	v.except = slices.Compact(v.except)

	// Fold the exclusions and the integer range into an explicit list.
	if v.listed {
		v.only = slices.DeleteFunc(v.only, func(s string) bool { return !v.allowsUnlisted(s) })
		*v = values{absent: v.absent, listed: true, only: v.only, high: math.MaxInt64}
	}
}

// allowsUnlisted reports whether s is in the integer range, if there is one, and not in except. It ignores
// the explicit list.
func (v *values) allowsUnlisted(s string) bool {
	if v.integer {
		n, isInteger := parseInteger(s)
		if !isInteger || n < v.low || n > v.high {
			return false
		}
	}
	return !contains(v.except, s)
}

func (v *values) has(s string) bool {
	if v.listed {
		return contains(v.only, s)
	}
	return v.allowsUnlisted(s)
}

// isEmpty reports whether the set allows neither a string nor an absent key. It charges its work to m.
func (v *values) isEmpty(m *meter) bool {
	switch {
	case v.absent:
		return false
	case v.listed:
		return len(v.only) == 0
	case !v.integer:
		return false // except cannot list every string
	}

	// A small range of integers has few spellings, such as "8" and "08", and except can list them all.
	_, ok := findFreeInteger(v.low, v.high, v.notExcluded, m)
	return !ok
}

func (v *values) notExcluded(s string) bool { return !contains(v.except, s) }

func contains(sorted []string, s string) bool {
	_, found := slices.BinarySearch(sorted, s)
	return found
}
