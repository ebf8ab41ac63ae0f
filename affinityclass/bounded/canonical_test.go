package bounded_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

func TestCanonical_SkipsDeepValues(t *testing.T) {
	for layers, sorted := range map[int]bool{1: true, 32: true, 33: false} {
		text := strings.Repeat(`{"b":"{{","a":`, layers) + "1" + strings.Repeat("}", layers)
		if got := bounded.Canonical([]byte(text)); (got != text) != sorted {
			t.Errorf("%d layers: %s", layers, got)
		}
	}
}
