// Package draws says what the random tests draw, and how much. A change is judged by the same
// cases each time, so that what fails is the change; new ones are drawn by the long runs, and
// for who asks.
package draws

import (
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
)

const seedVariable = "AFFINITYCLASS_TEST_SEED"

// Long says that the recorded sizes are asked for, by AFFINITYCLASS_TEST_SIZE=long.
func Long() bool { return os.Getenv("AFFINITYCLASS_TEST_SIZE") == "long" }

// Size is the one of two sizes that is asked for.
func Size[T any](usual, long T) T {
	if Long() {
		return long
	}
	return usual
}

// Seed is the number in AFFINITYCLASS_TEST_SEED, or a new one where that says "new". Without it, a
// long run gets a new one and any other 1. It is logged.
func Seed(t testing.TB) uint64 {
	t.Helper()
	text := os.Getenv(seedVariable)
	if text == "" {
		text = Size("1", "new")
	}
	if text == "new" {
		text = strconv.Itoa(int(rand.Int32()))
	}
	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("%s is %q: neither a number nor \"new\"", seedVariable, text)
	}
	t.Logf("%s=%d repeats these draws", seedVariable, seed)
	return seed
}
