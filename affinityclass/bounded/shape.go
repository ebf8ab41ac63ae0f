package bounded

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
)

// Shape names the fields of an object that are read, each with its own Shape; Each or First stands
// for the elements of a list. What has a nil Shape is read as it is, but a list or an object as empty.
// A name that ends in a slash stands for the first thousand keys of that prefix, as labels have one.
type Shape map[string]Shape

// The elements of a list: all, or the first thousand.
const (
	Each  = "[each]"
	First = "[first]"
	first = 1000
)

// With adds fields of a nil Shape.
func (s Shape) With(fields ...string) Shape {
	for _, field := range fields {
		s[field] = nil
	}
	return s
}

const or = "[or]"

// Or has a value that is of another kind than this JSON, and not null, be read as this: for who
// decodes into types, and must not fail at one object of many.
func (s Shape) Or(instead string) Shape {
	s[or] = Shape{instead: nil}
	return s
}

// Of reads JSON, of one value or many, without all that the Shape does not name: for who decodes
// into maps, which take up to sixty times their text.
func (s Shape) Of(text io.ReadCloser) io.ReadCloser {
	r, lenient := &shaped{Closer: text, shape: s}, []jsontext.Options{jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)}
	r.from, r.to = jsontext.NewDecoder(text, lenient...), jsontext.NewEncoder(struct{ io.Writer }{&r.ready}, lenient...)
	return r
}

type shaped struct {
	io.Closer
	shape Shape
	from  *jsontext.Decoder
	to    *jsontext.Encoder // which must not know ready for a buffer, or it would keep a part of it
	ready bytes.Buffer
	err   error
}

func (r *shaped) Read(p []byte) (int, error) {
	if r.err == nil && r.ready.Len() == 0 {
		r.err = r.value(r.shape)
	}
	switch {
	case errors.Is(r.err, io.ErrUnexpectedEOF):
		return 0, io.ErrUnexpectedEOF // which client-go knows by ==
	case r.err != nil:
		return 0, r.err
	}
	return r.ready.Read(p)
}

func (r *shaped) value(s Shape) error {
	for instead := range s[or] {
		if kind := r.from.PeekKind(); kind != 'n' && kind != jsontext.Value(instead).Kind() {
			return cmp.Or(r.from.SkipValue(), r.to.WriteValue(jsontext.Value(instead)))
		}
	}
	kind, err := r.token()
	if kind != '{' && kind != '[' {
		return err
	}
	for n, prefixed := 0, 0; err == nil; n++ {
		switch next := r.from.PeekKind(); {
		case next == '}' || next == ']':
			_, err = r.token()
			return err
		case kind == '{':
			err = r.field(s, &prefixed)
		default:
			err = r.element(s, n)
		}
	}
	return err
}

func (r *shaped) token() (jsontext.Kind, error) {
	token, err := r.from.ReadToken()
	if err != nil {
		return 0, err
	}
	return token.Kind(), r.to.WriteToken(token)
}

func (r *shaped) field(s Shape, prefixed *int) error {
	name, err := r.from.ReadToken()
	if err != nil {
		return err
	}
	key := name.String()
	of, read := s[key]
	if !read && *prefixed < first {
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
	return r.value(of)
}

func (r *shaped) element(s Shape, n int) error {
	if of, read := s[Each]; read {
		return r.value(of)
	}
	if of, read := s[First]; read && n < first {
		return r.value(of)
	}
	return r.from.SkipValue()
}
