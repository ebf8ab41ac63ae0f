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

const fallbackKey = "[or]"

// Or sets a fallback and returns s. A non-null value whose JSON type differs from that of instead
// is replaced by instead, so that one malformed object cannot fail the decoding of a whole list.
func (s Shape) Or(instead string) Shape {
	s[fallbackKey] = Shape{instead: nil}
	return s
}

// Of filters a stream of JSON values down to the fields in the Shape. Use it before decoding into
// maps, which can take 60 times the size of the text.
func (s Shape) Of(text io.ReadCloser) io.ReadCloser {
	r, lenient := &shapeFilter{Closer: text, shape: s}, []jsontext.Options{jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)}
	r.from, r.to = jsontext.NewDecoder(text, lenient...), jsontext.NewEncoder(struct{ io.Writer }{&r.ready}, lenient...)
	return r
}

type shapeFilter struct {
	io.Closer
	shape Shape
	from  *jsontext.Decoder
	to    *jsontext.Encoder // must not see ready as a *bytes.Buffer, or it would retain part of it
	ready bytes.Buffer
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

func (r *shapeFilter) copyValue(s Shape) error {
	for instead := range s[fallbackKey] {
		if kind := r.from.PeekKind(); kind != 'n' && kind != jsontext.Value(instead).Kind() {
			return cmp.Or(r.from.SkipValue(), r.to.WriteValue(jsontext.Value(instead)))
		}
	}
	kind, err := r.copyToken()
	if kind != '{' && kind != '[' {
		return err
	}
	for n, prefixed := 0, 0; err == nil; n++ {
		switch next := r.from.PeekKind(); {
		case next == '}' || next == ']':
			_, err = r.copyToken()
			return err
		case kind == '{':
			err = r.copyField(s, &prefixed)
		default:
			err = r.copyElement(s, n)
		}
	}
	return err
}

func (r *shapeFilter) copyToken() (jsontext.Kind, error) {
	token, err := r.from.ReadToken()
	if err != nil {
		return 0, err
	}
	return token.Kind(), r.to.WriteToken(token)
}

func (r *shapeFilter) copyField(s Shape, prefixed *int) error {
	name, err := r.from.ReadToken()
	if err != nil {
		return err
	}
	key := name.String()
	of, read := s[key]
	if !read && *prefixed < maxSelected {
		if of, read = s[key[:strings.IndexByte(key, '/')+1]]; read {
			*prefixed++
		}
	}
	if !read {
		return r.from.SkipValue()
	}
	if err := r.to.WriteToken(name); err != nil {
		return err
	}
	return r.copyValue(of)
}

func (r *shapeFilter) copyElement(s Shape, n int) error {
	if of, read := s[Each]; read {
		return r.copyValue(of)
	}
	if of, read := s[First]; read && n < maxSelected {
		return r.copyValue(of)
	}
	return r.from.SkipValue()
}
