package bounded

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
)

// Shape is an allowlist of JSON fields. Each key is a field name and maps to the Shape of its value.
//
//   - The keys Each and First select the elements of a list.
//   - A nil Shape keeps a scalar and empties a list or an object.
//   - A key that ends in a slash selects the first 1,000 keys with that prefix, as used by labels.
//
// For example, Shape{"spec": Shape{"replicas": nil}} reduces a Deployment to {"spec":{"replicas":3}}.
type Shape map[string]Shape

// Shape keys that select list elements: Each selects all of them, and First the first 1,000.
const (
	Each        = "[each]"
	First       = "[first]"
	maxSelected = 1000
)

// With adds fields with a nil Shape and returns s.
func (s Shape) With(fields ...string) Shape {
	for _, field := range fields {
		s[field] = nil
	}
	return s
}

// fallbackKey is the key under which Or stores its fallback. A Shape can hold only Shapes, so the fallback's text is
// stored as a key: Or("0") adds "[or]": Shape{"0": nil}.
const fallbackKey = "[or]"

// Or sets a fallback, given as JSON text, and returns s. The fallback replaces a non-null value of another JSON
// type, so that one malformed object cannot fail the decoding of a whole list. For example, with Or("0"),
// the string "three" becomes 0, and the number 3 stays.
func (s Shape) Or(instead string) Shape {
	s[fallbackKey] = Shape{instead: nil}
	return s
}

// Of filters a stream of JSON values down to the fields in the Shape. Use it before decoding into
// maps, which can take 60 times the size of the text.
func (s Shape) Of(text io.ReadCloser) io.ReadCloser {
	lenient := []jsontext.Options{jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)}

	filter := &shapeFilter{Closer: text, shape: s}
	filter.from = jsontext.NewDecoder(text, lenient...)
	// Hide that ready is a *bytes.Buffer, or the encoder would retain part of it.
	filter.to = jsontext.NewEncoder(struct{ io.Writer }{&filter.ready}, lenient...)
	return filter
}

// shapeFilter copies the selected parts of each top-level value from a decoder to a buffer, and reads from that.
type shapeFilter struct {
	io.Closer
	shape Shape
	from  *jsontext.Decoder
	to    *jsontext.Encoder // writes to ready
	ready bytes.Buffer      // filtered text that has not been read yet
	err   error
}

func (r *shapeFilter) Read(p []byte) (int, error) {
	if r.err == nil && r.ready.Len() == 0 {
		r.err = r.copyValue(r.shape)
	}

	switch {
	case errors.Is(r.err, io.ErrUnexpectedEOF):
		return 0, io.ErrUnexpectedEOF // unwrapped, because client-go compares with ==
	case r.err != nil:
		return 0, r.err
	}
	return r.ready.Read(p)
}

// copyValue copies the parts of the next value that s selects.
func (r *shapeFilter) copyValue(s Shape) error {
	for fallback := range s[fallbackKey] { // there is at most one
		kind := r.from.PeekKind()
		if kind != jsontext.KindNull && kind != jsontext.Value(fallback).Kind() {
			skipErr := r.from.SkipValue()
			writeErr := r.to.WriteValue(jsontext.Value(fallback))
			return cmp.Or(skipErr, writeErr)
		}
	}

	kind, err := r.copyToken()
	if err != nil {
		return err
	}
	switch kind {
	case jsontext.KindBeginObject:
		return r.copyFields(s)
	case jsontext.KindBeginArray:
		return r.copyElements(s)
	default:
		return nil // a scalar is a single token
	}
}

func (r *shapeFilter) copyToken() (jsontext.Kind, error) {
	token, err := r.from.ReadToken()
	if err != nil {
		return 0, err
	}
	return token.Kind(), r.to.WriteToken(token)
}

// atEnd reports whether the next token closes an object or a list.
func (r *shapeFilter) atEnd() bool {
	next := r.from.PeekKind()
	return next == jsontext.KindEndObject || next == jsontext.KindEndArray
}

// copyFields copies the selected fields of an open object, and its closing brace.
func (r *shapeFilter) copyFields(s Shape) error {
	selectedByPrefix := 0
	for !r.atEnd() {
		name, err := r.from.ReadToken()
		if err != nil {
			return err
		}

		key := name.String()
		fieldShape, selected := s[key]
		if !selected && selectedByPrefix < maxSelected {
			// For "example.com/team", look up "example.com/". A key without a slash has the prefix "".
			prefix := key[:strings.IndexByte(key, '/')+1]
			fieldShape, selected = s[prefix]
			if selected {
				selectedByPrefix++
			}
		}

		if !selected {
			if err := r.from.SkipValue(); err != nil {
				return err
			}
			continue
		}
		if err := r.to.WriteToken(name); err != nil {
			return err
		}
		if err := r.copyValue(fieldShape); err != nil {
			return err
		}
	}

	_, err := r.copyToken()
	return err
}

// copyElements copies the selected elements of an open list, and its closing bracket.
func (r *shapeFilter) copyElements(s Shape) error {
	for i := 0; !r.atEnd(); i++ {
		if err := r.copyElement(s, i); err != nil {
			return err
		}
	}

	_, err := r.copyToken()
	return err
}

// copyElement copies or skips the element with the index i.
func (r *shapeFilter) copyElement(s Shape, i int) error {
	if elementShape, selected := s[Each]; selected {
		return r.copyValue(elementShape)
	}
	if elementShape, selected := s[First]; selected && i < maxSelected {
		return r.copyValue(elementShape)
	}
	return r.from.SkipValue()
}
