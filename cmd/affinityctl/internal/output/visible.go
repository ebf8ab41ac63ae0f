package output

import (
	"fmt"
	"strings"
	"unicode"
)

// Visible shows characters that are not seen and that change what is seen around them, such as
// those that turn the direction of a text, that command a terminal or that end a line of YAML, by
// their numbers. Much of an answer is what strangers wrote.
func Visible(text string) string {
	if strings.IndexFunc(text, hidden) < 0 {
		return text
	}
	var b strings.Builder
	for _, r := range text {
		if hidden(r) {
			fmt.Fprintf(&b, "[U+%04X]", r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

func hidden(r rune) bool {
	return r != '\n' && r != '\t' && (unicode.Is(unicode.Cc, r) || unicode.Is(unicode.Cf, r) || r == '\u2028' || r == '\u2029')
}

// Comments are the lines of a text as comments of YAML, which nothing in them can end.
func Comments(text string) string {
	var b strings.Builder
	for line := range strings.SplitSeq(Visible(text), "\n") {
		if line != "" {
			fmt.Fprintf(&b, "# %s\n", line)
		}
	}
	return b.String()
}
