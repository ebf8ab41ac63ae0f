package typo

import (
	"slices"
	"strings"

	"github.com/agext/levenshtein"
)

// keyNames are the names of the keys that select a class or turn the policy on. Names such as "tenant" and "values"
// are left out, because Cozystack may use them too. The chart's helper affinity-webhook.setsOtherKey has the same list.
var keyNames = []string{"class", "default-class", "allowed-classes", "is-default-class", "enforce", "inject"}

// HasWrongPrefix reports whether a label or annotation is one of our keys with a near miss of the prefix
// affinity.cozystack.io, such as cozystack.io/class or afinity.cozystack.io/class.
func HasWrongPrefix(key string) bool {
	const (
		ownPrefix = "affinity.cozystack.io"
		// This covers another top-level domain, but not the valid prefix tag.affinity.cozystack.io.
		maxEdits = 3
	)

	prefix, name, _ := strings.Cut(key, "/")
	if prefix == ownPrefix || !slices.Contains(keyNames, name) {
		return false
	}

	// The API group and the resource of a class are likely guesses, because kubectl prints them.
	isGuess := prefix == "cozystack.io" || prefix == "affinityclass.cozystack.io"
	hasSimilarLength := len(prefix) <= len(ownPrefix)+maxEdits // keeps the comparison cheap for untrusted input
	return isGuess || hasSimilarLength && levenshtein.Distance(prefix, ownPrefix, nil) <= maxEdits
}
