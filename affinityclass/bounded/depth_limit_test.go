package bounded_test

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

func TestShallow_EmptiesOnlyDeepValues(t *testing.T) {
	within := func(text string) string {
		return strings.Repeat("[", bounded.Layers) + text + strings.Repeat("]", bounded.Layers)
	}
	for text, want := range map[string]string{
		`1,"[[a"`:          `1,"[[a"`,
		`"\"[[a","\\",[1]`: `"\"[[a","\\",[ ]`,
		`{"}":[{}]},2`:     `{        },2`,
	} {
		twice := iotest.OneByteReader(strings.NewReader(within(text) + within(text)))
		if got, err := io.ReadAll(bounded.Shallow(io.NopCloser(twice))); err != nil || string(got) != within(want)+within(want) {
			t.Errorf("%s: %.40s, %v; want %s", text, got[bounded.Layers:], err, want)
		}
	}
}
