package manifest

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
)

func TestTheHalvesOfAFileGiveWhatItsStreamGives(t *testing.T) {
	for _, documents := range []int{1, 2, 3, 50, 51} {
		var text strings.Builder
		var want []string
		for n := range documents {
			fmt.Fprintf(&text, "apiVersion: v1\nkind: Namespace\nmetadata:\n  name: n%d\n---\napiVersion: v1\nkind: Secret\ndata: {a: %q}\n---\n", n, strings.Repeat("-", n))
			want = append(want, fmt.Sprint("n", n))
		}
		whole := strings.NewReader(text.String())
		file := io.NewSectionReader(whole, 0, whole.Size())
		if documents > 1 && middle(file) == 0 {
			t.Errorf("%d documents have no middle", documents)
		}
		for _, in := range []io.Reader{file, whole} {
			found, err := Ahead(in, map[string]bool{"Namespace": true})
			var names []string
			for _, d := range found {
				names = append(names, d.Object.Name)
			}
			if err != nil || !slices.Equal(names, want) {
				t.Errorf("%d documents in a %T: %v, %v", documents, in, names, err)
			}
		}
	}
}
