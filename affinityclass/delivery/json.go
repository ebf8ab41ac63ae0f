package delivery

import (
	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// objectFields splits a JSON object into its raw fields. An absent or null value has no fields. It
// returns false for any other non-object.
func objectFields(value jsontext.Value) (map[string]jsontext.Value, bool) {
	if len(value) == 0 {
		return map[string]jsontext.Value{}, true
	}
	return bounded.Fields(value)
}

// marshal encodes a value with sorted keys, leaving raw strings as they were written. It ignores
// errors, because every value that this package passes can be encoded.
func marshal(value any) jsontext.Value {
	written, _ := json.Marshal(value, json.Deterministic(true), jsontext.PreserveRawStrings(true))
	return written
}

// isNull reports whether a value is absent or null.
func isNull(value jsontext.Value) bool { return len(value) == 0 || value.Kind() == 'n' }

// equalJSON reports whether two values are equal, ignoring formatting and key order.
func equalJSON(a, b jsontext.Value) bool {
	if len(a) == 0 || len(b) == 0 {
		return len(a) == len(b)
	}
	return bounded.Canonical(a) == bounded.Canonical(b)
}
