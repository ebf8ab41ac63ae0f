package typo

import (
	"strings"

	"github.com/agext/levenshtein"
)

// Closest returns the candidate with the smallest case-insensitive edit distance from name, or
// "" if every candidate is more than maxDistance edits away. The first candidate wins a tie.
func Closest[S ~string](name string, candidates []S, maxDistance int) S {
	name = strings.ToLower(name)
	var closest S
	for _, candidate := range candidates {
		distance := levenshtein.Distance(name, strings.ToLower(string(candidate)), nil)
		if distance <= maxDistance {
			closest = candidate
			maxDistance = distance - 1 // a later candidate must be strictly closer
		}
	}
	return closest
}
