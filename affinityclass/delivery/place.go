package delivery

import (
	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// object reads the fields of a JSON object, whose values stay as they are written. What
// is absent or null has none; false for anything else.
func object(value jsontext.Value) (map[string]jsontext.Value, bool) {
	if len(value) == 0 {
		return map[string]jsontext.Value{}, true
	}
	return bounded.Fields(value)
}

// text is a value as JSON, its keys in order, and what was read as it was written. Nothing
// that is written here can fail.
func text(value any) jsontext.Value {
	written, _ := json.Marshal(value, json.Deterministic(true), jsontext.PreserveRawStrings(true))
	return written
}

// empty says whether a value is absent, or null.
func empty(value jsontext.Value) bool { return len(value) == 0 || value.Kind() == 'n' }

// same says whether two values are the same, however they are written.
func same(a, b jsontext.Value) bool {
	if len(a) == 0 || len(b) == 0 {
		return len(a) == len(b)
	}
	return bounded.Canonical(a) == bounded.Canonical(b)
}
