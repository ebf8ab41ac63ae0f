package binaryaffinity

import (
	"slices"
	"strings"

	"github.com/agext/levenshtein"
)

// maxTypos is the largest edit distance at which a key counts as a misspelled keyword.
const maxTypos = 3

// suggestWord returns the keyword that a member's name was probably meant to be, or "". If the
// member's value is a list, it cannot be a weight, so a matching "require" or "prefer" prefix is
// enough.
func suggestWord(m member) Word {
	name := strings.ToLower(strings.ReplaceAll(m.name, "-", "_"))
	if len(name) <= len(RequireWithout)+maxTypos {
		if word := nearest(name, maxTypos, Words()); word != "" {
			return word
		}
	}
	if m.raw.Kind() != '[' || len(name) > maxTagLength {
		return ""
	}
	for _, verb := range []string{"require", "prefer"} {
		if strings.HasPrefix(name, verb) {
			alike := slices.DeleteFunc(Words(), func(w Word) bool { return !strings.HasPrefix(string(w), verb) })
			return nearest(name, maxTagLength, alike)
		}
	}
	return ""
}

// maxTagLength is the length limit of a tag. Longer names get no suggestion.
const maxTagLength = 63

// nearest is the word with the fewest letters wrong, of those with no more than most.
func nearest(name string, most int, words []Word) (best Word) {
	least := most + 1
	for _, word := range words {
		if wrong := levenshtein.Distance(name, string(word), nil); wrong < least {
			best, least = word, wrong
		}
	}
	return best
}
