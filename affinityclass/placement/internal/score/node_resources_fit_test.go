package score

import (
	"math"
	"testing"
)

// Floating-point division is most likely to be wrong just below a whole number, and beyond 2^52.
func TestQuotient_MatchesIntegerDivision(t *testing.T) {
	for _, b := range []int64{1, 3, 7, 4000, 16<<30 + 1, 1<<45 - 1, 1<<52 - 1, 1<<55 + 1, math.MaxInt64, -3} {
		for _, whole := range []int64{0, 1, 99, 100, 1 << 52 / b, 1 << 54 / b, math.MaxInt64 / b, -100} {
			for _, a := range []int64{whole*b - 1, whole * b, whole*b + 1} {
				if got := quotient(a, b); got != a/b {
					t.Errorf("%d / %d is %d, not %d", a, b, a/b, got)
				}
			}
		}
	}
}
