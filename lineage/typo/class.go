// Package typo recognizes misspelled class names and keys. It is in the lowest layer, so that the libraries of
// every layer and the commands can apply the same rules.
package typo

import (
	"slices"
	"strings"
	"unicode"

	"github.com/agext/levenshtein"
)

// NearestClass returns the class that a misspelled name stands for. It returns "" unless there is
// exactly one, because a wrong guess would move Pods to other nodes.
func NearestClass(name string, classes []string) string {
	near := slices.DeleteFunc(slices.Clone(classes), func(class string) bool { return !isMisspelling(name, class) })
	if len(near) != 1 {
		return ""
	}
	return near[0]
}

// isMisspelling reports whether name differs from a class's name by case, one edit or two swapped letters.
func isMisspelling(name, class string) bool {
	if name == class || len(name) < 2 {
		return false
	}
	name = strings.ToLower(name)

	// Names of a series, such as dc1 and dc2 or zone-a and zone-b, stand for different nodes.
	digits := func(text string) string {
		return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsDigit(r) }), "")
	}
	onlyLastDiffers := len(name) == len(class) && name != class && name[:len(name)-1] == class[:len(class)-1]
	if onlyLastDiffers || digits(name) != digits(class) {
		return false
	}

	for i := 1; i < len(name); i++ {
		swapped := name[:i-1] + name[i:i+1] + name[i-1:i] + name[i+1:]
		if swapped == class {
			return true
		}
	}
	return levenshtein.Distance(name, class, nil) <= 1 && !replacesShortWord(name, class)
}

// replacesShortWord reports whether name has another word of the same length in place of a short word of class. One
// letter is enough to make such a word mean something else, as in cpu and gpu, or eu-test and eu-west.
func replacesShortWord(name, class string) bool {
	const maxShortWord = 4

	typed := strings.Split(name, "-")
	words := strings.Split(class, "-")
	for i, word := range words[:min(len(words), len(typed))] {
		if word != typed[i] {
			return len(word) == len(typed[i]) && len(word) <= maxShortWord
		}
	}
	return false
}
