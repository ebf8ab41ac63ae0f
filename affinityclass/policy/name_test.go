package policy_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// Reviews ask of any value. By a regular expression this took an hour.
func TestALongNameIsNotGoneThrough(t *testing.T) {
	long := strings.Repeat("a", 1<<20)
	for range 10_000 {
		if why := policy.MalformedName(long); !strings.Contains(why, "no more than 63") {
			t.Fatal(why)
		}
	}
}
