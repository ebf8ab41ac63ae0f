package bounded

import "github.com/go-json-experiment/json/jsontext"

// This file rewrites JSON in a canonical form, with sorted object keys.

// maxCanonicalDepth is the deepest nesting that Canonical sorts. Sorting copies everything below
// each level, so 9,000 levels take about eight seconds.
const maxCanonicalDepth = 32

// Canonical returns the canonical form of a JSON value, for comparison. Invalid or very deep
// input is returned unchanged, which is safe because the API server always serializes a value the
// same way.
func Canonical(value jsontext.Value) string {
	var scanner depthLimiter
	for _, c := range value {
		scanner.advance(c)
		if scanner.depth > maxCanonicalDepth {
			return string(value)
		}
	}

	value = value.Clone()
	_ = value.Canonicalize()
	return string(value)
}
