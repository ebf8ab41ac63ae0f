package bounded

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// This file shortens untrusted text to a maximum length.

// ellipsis marks truncated text.
const ellipsis = "…"

// Shorten truncates text to at most the given number of bytes, including a trailing ellipsis. It
// never splits a UTF-8 character. Text that fits is returned unchanged.
func Shorten(text string, most int) string {
	if len(text) <= most {
		return text
	}
	end := max(0, most-len(ellipsis))
	for end > 0 && !utf8.RuneStart(text[end]) {
		end--
	}
	return strings.TrimSpace(text[:end]) + ellipsis
}

// JoinTruncated joins the first few names with commas and appends "and N more" for the rest of
// total, which may exceed len(names).
func JoinTruncated(names []string, few, total int) string {
	few = min(few, len(names))
	text := strings.Join(names[:few], ", ")
	if total > few {
		text += fmt.Sprintf(" and %d more", total-few)
	}
	return text
}
