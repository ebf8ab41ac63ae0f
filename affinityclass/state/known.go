package state

import (
	"encoding/json"
	"reflect"
	"sync"
)

// known says that every field of an object is known where it stands: a strict reader would
// find nothing. It looks at names and brackets alone, and so is many times faster; whether the
// text is JSON it does not tell. Where it says false, the strict reader has to be asked.
func known(text []byte, into any) bool {
	var last []byte // string
	next, open := schemaOf(reflect.TypeOf(into)), make([]*names, 1, 16)
	for at := 0; at < len(text); at++ {
		switch text[at] {
		case '"':
			last = quoted(text[at+1:])
			at += len(last) + 1
		case ':':
			below, ok := open[len(open)-1].below(last)
			if !ok {
				return false
			}
			next = below
		case '{':
			open = append(open, next)
		case '}':
			if len(open) == 1 {
				return false
			}
			next, open = open[len(open)-1], open[:len(open)-1] // for the next item of a list
		}
	}
	return len(open) == 1
}

// quoted is a text up to the quote that ends a string.
func quoted(text []byte) []byte {
	for at := 0; at < len(text); at++ {
		switch text[at] {
		case '"':
			return text[:at]
		case '\\':
			at++
		}
	}
	return text
}

// names are those that an object may have, or each object of a list. Nil takes any, at any depth.
type names struct {
	fields map[string]*names // of a struct
	values *names            // of a map
}

func (n *names) below(name []byte) (*names, bool) {
	switch {
	case n == nil:
		return nil, true
	case n.fields == nil:
		return n.values, true
	}
	below, ok := n.fields[string(name)]
	return below, ok
}

// schemas are the names of the types that were asked about.
var schemas sync.Map

func schemaOf(of reflect.Type) *names {
	found, ok := schemas.Load(of)
	if !ok {
		found, _ = schemas.LoadOrStore(of, namesOf(of, map[reflect.Type]*names{}))
	}
	return found.(*names)
}

// namesOf gives nil for what is neither struct nor map, or reads itself.
func namesOf(of reflect.Type, seen map[reflect.Type]*names) *names {
	for of.Kind() == reflect.Pointer || of.Kind() == reflect.Slice {
		of = of.Elem()
	}
	switch {
	case seen[of] != nil:
	case of.Kind() == reflect.Map:
		seen[of] = &names{}
		seen[of].values = namesOf(of.Elem(), seen)
	case of.Kind() == reflect.Struct && !reflect.PointerTo(of).Implements(reflect.TypeFor[json.Unmarshaler]()):
		seen[of] = &names{fields: map[string]*names{}}
		for name, field := range fields(of) {
			seen[of].fields[name] = namesOf(field, seen)
		}
	}
	return seen[of]
}
