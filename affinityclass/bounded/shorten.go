package bounded

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// mark stands for what was cut off.
const mark = "…"

// Shorten cuts a text to at most most bytes, the mark of the cut among them, at the end
// of a character. A text that is short enough is given as it is.
func Shorten(text string, most int) string {
	if len(text) <= most {
		return text
	}
	end := max(0, most-len(mark))
	for end > 0 && !utf8.RuneStart(text[end]) {
		end--
	}
	return strings.TrimSpace(text[:end]) + mark
}

// JoinTruncated names the first few of a list, and says how many more there are of a total that may
// be larger than the list.
func JoinTruncated(names []string, few, total int) string {
	few = min(few, len(names))
	text := strings.Join(names[:few], ", ")
	if total > few {
		text += fmt.Sprintf(" and %d more", total-few)
	}
	return text
}
