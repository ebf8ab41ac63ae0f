package nodeset

import (
	"math"
	"strconv"
)

// This file picks label values that no selector mentions, for use in an example node. Such a value is
// called free. Each attempt is charged to a meter, which counts the steps that a subset check has left.

// findFreeInteger returns a label value that parses as an integer in [low, high] and for which free
// is true. It tries canonical forms first, starting at the bound, and then forms with leading
// zeros: "8", "08" and "008" are different values but the same integer. Every failed attempt is a
// string that a formula mentions, which bounds the number of attempts.
func findFreeInteger(low, high int64, free func(string) bool, m *meter) (string, bool) {
	if low > high {
		return "", false
	}

	// Count away from the bound that a requirement set: up for Gt, and down if there is only Lt. Without
	// Gt, low is 0, because a label value cannot start with a minus sign. Without Lt, high is math.MaxInt64.
	start, end := low, high
	step := int64(1)
	hasOnlyUpperBound := low == 0 && high != math.MaxInt64
	if hasOnlyUpperBound {
		start, end = high, low
		step = -1
	}

	if s, ok := findFreeCanonicalInteger(start, end, step, free, m); ok {
		return s, true
	}

	// Every canonical form is taken, so try leading zeros.
	for n := start; !m.exhausted(); n += step {
		// maxValue is the maximum length of a label value.
		for s := "0" + strconv.FormatInt(n, 10); len(s) <= maxValue && m.spend(costLookup); s = "0" + s {
			if free(s) {
				return s, true
			}
		}
		if n == end {
			break
		}
	}
	return "", false
}

// findFreeCanonicalInteger tries the integers from start to end, without leading zeros.
func findFreeCanonicalInteger(start, end, step int64, free func(string) bool, m *meter) (string, bool) {
	for n := start; m.spend(costLookup); n += step {
		if s := strconv.FormatInt(n, 10); free(s) {
			return s, true
		}
		if n == end {
			break
		}
	}
	return "", false
}

// findFreeWord returns a non-integer string for which free is true: "other", "other-2" and so on.
func findFreeWord(free func(string) bool, m *meter) string {
	s := "other"
	for i := 2; !free(s) && m.spend(costLookup); i++ {
		s = "other-" + strconv.Itoa(i)
	}
	return s
}
