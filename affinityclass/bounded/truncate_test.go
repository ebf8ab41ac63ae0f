package bounded_test

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

func TestShorten(t *testing.T) {
	tests := []struct {
		name, text string
		most       int
		want       string
	}{
		{"short enough", "abcdef", 6, "abcdef"},
		{"one byte too long", "abcdefg", 6, "abc…"},
		{"a character is not split", "abéé", 5, "ab…"},
		{"no space before the ellipsis", "ab cdefg", 6, "ab…"},
		{"no whole character fits", "€€€€", 5, "…"},
		{"invalid UTF-8", strings.Repeat("\x80", 9), 6, "…"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if got := bounded.Shorten(tt.text, tt.most); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

func FuzzShorten(f *testing.F) {
	f.Add("añb€", uint8(4))
	f.Fuzz(func(t *testing.T, s string, most uint8) {
		got := bounded.Shorten(s, int(most)+3)
		if len(got) > int(most)+3 || utf8.ValidString(s) && !utf8.ValidString(got) {
			t.Errorf("%q to %d bytes: %q", s, int(most)+3, got)
		}
	})
}
