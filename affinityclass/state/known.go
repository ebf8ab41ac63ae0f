package state

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strconv"
	"sync"

	"github.com/go-json-experiment/json/jsontext"
)

// known says that every field of an object is known where it stands: a strict reader would
// find nothing. It makes no values, and so is many times faster.
// Where it says false, the strict reader has to be asked.
func known(text []byte, into any) bool {
	return knownIn(jsontext.NewDecoder(bytes.NewBuffer(text), jsontext.AllowDuplicateNames(true)), reflect.TypeOf(into))
}

func knownIn(from *jsontext.Decoder, of reflect.Type) bool {
	kind := from.PeekKind()
	if kind != '{' && kind != '[' {
		_, err := from.ReadValue()
		return err == nil
	}
	for of.Kind() == reflect.Pointer || of.Kind() == reflect.Slice {
		of = of.Elem()
	}
	named, inside := namesOf(of), of.Kind() == reflect.Map
	if !inside && named == nil {
		return from.SkipValue() == nil
	}
	if _, err := from.ReadToken(); err != nil {
		return false
	}
	for end := kind + 2; from.PeekKind() != end; { // of { it is }, of [ it is ]
		below := of
		if kind == '{' {
			name, err := from.ReadValue()
			if err != nil {
				return false
			}
			if inside {
				below = of.Elem()
			} else if below = named[string(name)]; below == nil {
				return false
			}
		}
		if !knownIn(from, below) {
			return false
		}
	}
	_, err := from.ReadToken()
	return err == nil
}

// names are the fields of structs, by their type and then by their name in quotes.
var names sync.Map

// namesOf gives the fields of a struct; nil for what is none, or reads itself.
func namesOf(of reflect.Type) map[string]reflect.Type {
	if found, ok := names.Load(of); ok {
		return found.(map[string]reflect.Type)
	}
	var quoted map[string]reflect.Type
	if of.Kind() == reflect.Struct && !reflect.PointerTo(of).Implements(reflect.TypeFor[json.Unmarshaler]()) {
		quoted = map[string]reflect.Type{}
		for name, field := range fields(of) {
			quoted[strconv.Quote(name)] = field
		}
	}
	names.Store(of, quoted)
	return quoted
}
