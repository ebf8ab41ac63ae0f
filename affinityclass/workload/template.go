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

// PathError means that an object of a known kind has a missing or malformed value on the path to
// its Pod template.
type PathError struct {
	Kind schema.GroupKind
	Path string
	What string // what is wrong with the value at Path
}

func (e *PathError) Error() string {
	return fmt.Sprintf("%s: %s %s", e.Kind.Kind, e.Path, e.What)
}

// Find returns the Pod template of a JSON object, or false if its kind has none. If the kind
// should have one and the object does not, the error is a *PathError.
func Find(kind schema.GroupKind, object []byte) (Template, bool, error) {
	at := templatePaths[kind]
	if at == "" {
		return Template{}, false, nil
	}
	fields := strings.Split(at, ".")
	value, found, what := findNestedObject(object, fields)
	if what != "" {
		return Template{}, false, &PathError{Kind: kind, Path: strings.Join(fields[:found+1], "."), What: what}
	}
	return Template{Path: at, JSON: value}, true, nil
}

const parentNotObject = "cannot be read: its parent is not an object"

// findNestedObject returns the object at the path of fields, as a subslice of text. On failure it
// returns the index of the offending field and a description of the problem. It validates the
// whole text in one pass.
func findNestedObject(text []byte, fields []string) (value []byte, found int, what string) {
	read := jsontext.NewDecoder(bytes.NewBuffer(text)) // reads in place
	for ; found < len(fields) && what == ""; found++ {
		what = seekField(read, fields[found])
	}
	if what == "" {
		value, _ = read.ReadValue() // the loop below reports any error
		end := int(read.InputOffset())
		value = text[end-len(value) : end : end]
	}
	for {
		if _, err := read.ReadToken(); err != nil {
			if !errors.Is(err, io.EOF) || read.StackDepth() > 0 {
				return nil, 0, parentNotObject
			}
			return value, found - 1, what
		}
	}
}

// seekField advances the decoder to the value of a field of the next object. It returns a
// description of the problem, or "" on success.
func seekField(read *jsontext.Decoder, field string) string {
	if begin, err := read.ReadToken(); err != nil || begin.Kind() != jsontext.KindBeginObject {
		return parentNotObject
	}
	for read.PeekKind() == jsontext.KindString {
		if name, err := read.ReadToken(); err == nil && name.String() == field {
			if read.PeekKind() != jsontext.KindBeginObject {
				return "is not an object"
			}
			return ""
		} else if err != nil || read.SkipValue() != nil {
			return parentNotObject
		}
	}
	return "is missing"
}
