// Package message keeps the text of messages and warnings within the API server's limits.
package message

import (
	"strings"
	"unicode"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// Limits on warnings. The API server truncates longer ones, and drops them if there are too many.
const (
	MaxWarnings      = 8
	MaxWarningLength = 256 // bytes
)

// MaxQuotedLength limits how many bytes of user input a message repeats.
const MaxQuotedLength = 100

// MaxNamed limits how many affected objects a message names.
const MaxNamed = 5

// Clip truncates text to the maximum length of a warning.
func Clip(warning string) string { return bounded.Shorten(warning, MaxWarningLength) }

// Quoted truncates user input that a message repeats. It does not add quotation marks.
func Quoted(chosen string) string { return bounded.Shorten(chosen, MaxQuotedLength) }

// Printable replaces control characters, because the API server drops a warning that has one, and a terminal
// obeys those in a denial.
func Printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return unicode.ReplacementChar
		}
		return r
	}, text)
}
