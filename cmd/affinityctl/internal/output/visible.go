package output

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"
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
	return r != '\n' && r != '\t' && !unicode.IsGraphic(r) || r == unicode.ReplacementChar // of a byte that is no UTF-8
}

// escaping writes JSON with escapes for what JSON may have as it is, and neither a terminal nor a
// reader of YAML. It is given whole characters.
type escaping struct{ io.Writer }

func (e escaping) Write(text []byte) (int, error) {
	rest := text
	for {
		at := bytes.IndexFunc(rest, func(r rune) bool { return r > '~' && r <= 0xFFFF && hidden(r) })
		if at < 0 {
			_, err := e.Writer.Write(rest)
			return len(text), err
		}
		r, size := utf8.DecodeRune(rest[at:])
		if _, err := fmt.Fprintf(e.Writer, `%s\u%04x`, rest[:at], r); err != nil {
			return 0, err
		}
		rest = rest[at+size:]
	}
}

// Line is a text that is Visible, on one line.
func Line(text string) string { return Visible(strings.Join(strings.Fields(text), " ")) }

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
