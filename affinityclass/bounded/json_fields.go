package bounded

import (
	"bytes"

	"github.com/go-json-experiment/json/jsontext"
)

// Fields splits a JSON object into its fields. It returns an empty map for null, and false for any
// other non-object. The values are subslices of text, so descending many levels copies nothing.
func Fields(text jsontext.Value) (fields map[string]jsontext.Value, ok bool) {
	fields = map[string]jsontext.Value{}
	decoder := jsontext.NewDecoder(bytes.NewBuffer(text)) // reads in place
	first, err := decoder.ReadToken()
	if err != nil {
		return fields, false
	}
	if first.Kind() != jsontext.KindBeginObject {
		return fields, first.Kind() == jsontext.KindNull
	}

	for decoder.PeekKind() != jsontext.KindEndObject {
		name, err := decoder.ReadToken()
		if err != nil {
			return nil, false
		}
		key := name.String()

		value, err := decoder.ReadValue()
		if err != nil {
			return nil, false
		}
		// The decoder may reuse value, so take the same bytes from text.
		end := int(decoder.InputOffset())
		fields[key] = text[end-len(value) : end : end]
	}
	return fields, true
}
