package policy_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// MalformedName gets untrusted values. Without truncation this test would take about an hour.
func TestMalformedName_TruncatesLongInput(t *testing.T) {
	long := strings.Repeat("a", 1<<20)
	for range 10_000 {
		if why := policy.MalformedName(long); !strings.Contains(why, "no more than 63") {
			t.Fatal(why)
		}
	}
}

func TestClassName(t *testing.T) {
	if name, ok := policy.ClassName(map[string]string{policy.ClassLabel: "dc1"}); !ok || name != "dc1" {
		t.Errorf("got %q %v", name, ok)
	}
	if _, ok := policy.ClassName(map[string]string{policy.ClassLabel: ""}); ok {
		t.Error("an empty value names a class")
	}
	if why := policy.MalformedName("dc1"); why != "" {
		t.Errorf("dc1 is malformed: %s", why)
	}
	for _, name := range []string{"Dc1", "dc.1", "dc_1", "-dc1", "dc1-", "", "dc1\n", strings.Repeat("a", 64)} {
		if policy.MalformedName(name) == "" {
			t.Errorf("%q is taken for the name of a class", name)
		}
	}
}
