package output

import (
	"fmt"
	"strings"
)

// This file holds helpers that format lists and counts for output.

// MaxListed is the number of nodes or Pods that text output names before it counts the rest.
const MaxListed = 8

// JoinShort joins the first MaxListed names, and counts the rest.
func JoinShort(all []string) string { return Some(all, MaxListed) }

// Plural formats a count with a noun, such as "1 Pod" or "2 Pods".
func Plural(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	if strings.HasSuffix(noun, "ss") {
		noun += "e"
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// MapSlice applies convert to each element. The result is never nil, so it is encoded as a JSON
// array.
func MapSlice[A, B any](all []A, convert func(A) B) []B {
	converted := make([]B, 0, len(all))
	for _, item := range all {
		converted = append(converted, convert(item))
	}
	return converted
}

// NonNil returns a copy of all that is never nil, so it is encoded as a JSON array.
func NonNil(all []string) []string { return append([]string{}, all...) }
