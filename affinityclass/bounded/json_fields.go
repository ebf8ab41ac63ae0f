package bounded

import (
	"bytes"

	"github.com/go-json-experiment/json/jsontext"
)

// Fields splits a JSON object into its fields. It returns an empty map for null, and false for any
// other non-object. The values are subslices of text, so descending many levels copies nothing.
func Fields(text jsontext.Value) (fields map[string]jsontext.Value, ok bool) {
	fields = map[string]jsontext.Value{}
	read := jsontext.NewDecoder(bytes.NewBuffer(text)) // reads in place
	begin, err := read.ReadToken()
	if err != nil || begin.Kind() != jsontext.KindBeginObject {
		return fields, err == nil && begin.Kind() == jsontext.KindNull
	}
	for read.PeekKind() != jsontext.KindEndObject {
		name, err := read.ReadToken()
		if err != nil {
			return nil, false
		}
		key := name.String()
		value, err := read.ReadValue()
		if err != nil {
			return nil, false
		}
		end := int(read.InputOffset())
		fields[key] = text[end-len(value) : end : end]
	}
	return fields, true
}
