package output

import (
	"fmt"
	"strings"
)

// MaxListed is the number of nodes or Pods that text output names before it counts the rest.
const MaxListed = 8

// JoinShort joins the first MaxListed names, and counts the rest.
func JoinShort(all []string) string { return Some(all, MaxListed) }

// MaxLine is the length that a line of a report should not exceed, unless it is a command to copy.
const MaxLine = 160

// ListLine returns a line that starts with prefix and joins at most limit names. It counts the names that would not fit
// within MaxLine, but always has the first.
func ListLine(prefix string, names []string, limit int) string {
	const reserve = len("    .") // for the indentation and a full stop
	for limit > 1 && len(prefix+Some(names, limit)) > MaxLine-reserve {
		limit--
	}
	return prefix + Some(names, limit)
}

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

// GroupBy groups the entries that have the same key. It returns the groups in the order of their first entries.
func GroupBy[E any, K comparable](entries []E, keyOf func(E) K) (groups [][]E) {
	positions := map[K]int{}
	for _, e := range entries {
		key := keyOf(e)
		if _, exists := positions[key]; !exists {
			positions[key] = len(groups)
			groups = append(groups, nil)
		}
		groups[positions[key]] = append(groups[positions[key]], e)
	}
	return groups
}

// Title formats an object as "Kind namespace/name", or as "Kind name" if it has no namespace.
func Title(kind, namespace, name string) string {
	if namespace == "" {
		return kind + " " + name
	}
	return kind + " " + namespace + "/" + name
}
