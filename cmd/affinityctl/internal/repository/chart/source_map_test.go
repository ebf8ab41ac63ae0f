package chart

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestReadMarks_MapsRenderedLinesToSource(t *testing.T) {
	tests := []struct {
		name, text string
		newlines   int
		want       []int
	}{
		{"one marker per line", markOf(1) + "a\n" + markOf(2) + "b", 1, []int{1, 2}},
		{"the first marker on a line wins", markOf(3) + "a: " + markOf(4) + "b\n" + markOf(5) + "c", 1, []int{3, 5}},
		{"all output of an action maps to its line", markOf(3) + "a\nb\nc\n" + markOf(4) + "d", 3, []int{3, 3, 3, 4}},
		{"the line count changed", markOf(1) + "a\nb", 0, nil},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if diff := cmp.Diff(tt.want, readMarks(tt.text, tt.newlines)); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestNormalizeSeparators_SplitsAsHelmDoes(t *testing.T) {
	for text, want := range map[string]string{
		"a: 1\n---b: 2\n": "a: 1\n---\nb: 2\n", "---  b: 2": "---\nb: 2", "---# why\nb: 2": "---\n# why\nb: 2",
		"--- # why\nb: 2": "--- # why\nb: 2", "---\nb: 2": "---\nb: 2", "a: |\n  x\n-----\n": "a: |\n  x\n-----\n",
	} {
		if got := normalizeSeparators(text); got != want {
			t.Errorf("%q became %q", text, got)
		}
	}
}

func TestRegion_UnknownLinesMapToWholeFile(t *testing.T) {
	lines := Lines{total: 7}
	if first, last := lines.Region(40, 50); first != 1 || last != 7 {
		t.Errorf("got %d-%d", first, last)
	}
}

func TestWithMarks_PreservesTemplate(t *testing.T) {
	for _, source := range []string{
		"a: {{ .b }}\n{{- if .c }}\nd: 1\n{{- else if .e }}\nf: 2\n{{- end }}\n",
		"{{ range $i, $x := .y }}{{ $i }}: {{ $x | quote }}\n{{ else }}none{{ end }}",
		"{{- with .a -}}  x  {{- end -}}\n{{/* gone */}}\n{{ define \"x\" }}y{{ end }}{{ template \"x\" . }}",
		"{{ if }} does not parse",
	} {
		again := mark.ReplaceAllString(withMarks(source), "")
		if twice := mark.ReplaceAllString(withMarks(again), ""); twice != again {
			t.Errorf("%q became %q, then %q", source, again, twice)
		}
	}
}
