package workload

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Template is a Pod template inside an object.
type Template struct {
	Path string // such as spec.template
	JSON []byte // metadata and spec, as in a Pod
}

// PathError says that an object of a known kind has no Pod template where its
// kind keeps it.
type PathError struct {
	Kind schema.GroupKind
	Path string
	What string // what is wrong with the value at Path
}

func (e *PathError) Error() string {
	return fmt.Sprintf("%s: %s %s", e.Kind.Kind, e.Path, e.What)
}

// Find returns the Pod template of an object given as JSON; false when its kind
// has none. The error is a *PathError when the kind should have one.
func Find(kind schema.GroupKind, object []byte) (Template, bool, error) {
	at := templatePaths[kind]
	if at == "" {
		return Template{}, false, nil
	}
	fields := strings.Split(at, ".")
	value, found, what := member(object, fields)
	if what != "" {
		return Template{}, false, &PathError{Kind: kind, Path: strings.Join(fields[:found+1], "."), What: what}
	}
	return Template{Path: at, JSON: value}, true, nil
}

const unreadable = "cannot be read: its parent is not an object"

// member is the object under fields within one another, a part of the text; or how many of them were
// found, and what is wrong with the next. The text is read once, and to its end.
func member(text []byte, fields []string) (value []byte, found int, what string) {
	read := jsontext.NewDecoder(bytes.NewBuffer(text)) // reads in place
	for ; found < len(fields) && what == ""; found++ {
		what = enter(read, fields[found])
	}
	if what == "" {
		value, _ = read.ReadValue() // its error is met again below
		end := int(read.InputOffset())
		value = text[end-len(value) : end : end]
	}
	for {
		if _, err := read.ReadToken(); err != nil {
			if !errors.Is(err, io.EOF) || read.StackDepth() > 0 {
				return nil, 0, unreadable
			}
			return value, found - 1, what
		}
	}
}

// enter reads the object that comes next up to the value of a field, or says what is wrong with that.
func enter(read *jsontext.Decoder, field string) string {
	if begin, err := read.ReadToken(); err != nil || begin.Kind() != jsontext.KindBeginObject {
		return unreadable
	}
	for read.PeekKind() == jsontext.KindString {
		if name, err := read.ReadToken(); err == nil && name.String() == field {
			if read.PeekKind() != jsontext.KindBeginObject {
				return "is not an object"
			}
			return ""
		} else if err != nil || read.SkipValue() != nil {
			return unreadable
		}
	}
	return "is missing"
}
