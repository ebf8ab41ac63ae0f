package manifest

import (
	"math/rand/v2"
	"strings"
	"testing"
)

func TestMayHaveTrailingContent_OrdinaryManifestsSkipTheCheck(t *testing.T) {
	for _, text := range []string{
		"a: b\nc:\n- d\n",
		"---\n# Source: a\na: |\n  ---\n  %\n\nb: c",
		"a: b\r\n\r\nc: d\r\n",
		"  a: b\n\n  c: d\n", // a List item whose dash was blanked
	} {
		if mayHaveTrailingContent([]byte(text), []byte("{")) {
			t.Errorf("%q would be parsed twice", text)
		}
	}
}

// The check may be skipped only for input that would pass it.
func TestMayHaveTrailingContent_NeverHidesContent(t *testing.T) {
	lines := []string{"a: b", "c: d", "e:", "- f", "g", "# h", "", "{i: j}", "k: |", "---", "--- l: m", "...", "%YAML 1.1", "\u00a0", "\ufeff", "\t", "!!map", "&n"}
	breaks := []string{"\n", "\n", "\n", "\n", "\r\n", "\r", "\u0085", "\u2028", "\u2029"}
	rng := rand.New(rand.NewPCG(1, 0))
	skipped, trailing := 0, 0
	for range 30_000 {
		var text []byte
		for range 1 + rng.IntN(4) {
			text = append(text, strings.Repeat(" ", rng.IntN(2))+lines[rng.IntN(len(lines))]+breaks[rng.IntN(len(breaks))]...)
		}
		converted, _, err := convertYAML(text)
		if err != nil {
			continue
		}
		hasTrailing := checkTrailingContent(text) != nil
		if hasTrailing {
			trailing++
		}
		if !mayHaveTrailingContent(text, converted) {
			skipped++
			if hasTrailing {
				t.Fatalf("%q has trailing content, but the check was skipped", text)
			}
		}
	}
	if skipped < 500 || trailing < 500 {
		t.Errorf("only %d inputs skipped the check and %d had trailing content", skipped, trailing)
	}
}
