package bounded_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

func TestSlowQuantity(t *testing.T) {
	for text, want := range map[string]bool{
		"99999999999999999900e1998": true, "-9.9999999999999999900E+1998": true, "1e-2147483646": true, strings.Repeat("7", 1001) + "Ki": true,
		"100m": false, "1e999999": false, "99999999999999999900e198": false, "": false, "e-10000": false,
		"12e4567": false, "1234567890123456789e1234567890abcdef0123": false, // commits
	} {
		if got := bounded.SlowQuantity([]byte(`{"a":1,"b":["` + text + `"]}`)); got != want {
			t.Errorf("%.50s: %t", text, got)
		}
	}
}
