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
	value, failedAt, problem := findNestedObject(object, fields)
	if problem != "" {
		return Template{}, false, &PathError{Kind: kind, Path: strings.Join(fields[:failedAt+1], "."), What: problem}
	}
	return Template{Path: at, JSON: value}, true, nil
}

const parentNotObject = "cannot be read: its parent is not an object"

// findNestedObject returns the object at the path of fields, as a subslice of text. On failure it
// returns the index of the offending field and a description of the problem. On success problem is
// empty, and failedAt has no meaning. It validates the whole text in one pass.
func findNestedObject(text []byte, fields []string) (value []byte, failedAt int, problem string) {
	decoder := jsontext.NewDecoder(bytes.NewBuffer(text)) // reads in place
	for i, field := range fields {
		failedAt = i
		problem = seekField(decoder, field)
		if problem != "" {
			break
		}
	}

	if problem == "" {
		// The decoder's result is valid only until its next read, so take the same bytes from text.
		read, _ := decoder.ReadValue() // isValidToEnd reports any error
		end := int(decoder.InputOffset())
		value = text[end-len(read) : end : end]
	}

	// Invalid JSON anywhere in the text is reported for the first field, and overrides any other problem.
	if !isValidToEnd(decoder) {
		return nil, 0, parentNotObject
	}
	return value, failedAt, problem
}

// isValidToEnd reads the rest of the decoder's input, and reports whether it is valid JSON.
func isValidToEnd(decoder *jsontext.Decoder) bool {
	for {
		if _, err := decoder.ReadToken(); err != nil {
			return errors.Is(err, io.EOF) && decoder.StackDepth() == 0
		}
	}
}

// seekField advances the decoder to the value of a field of the next object. It returns a
// description of the problem, or "" on success.
func seekField(decoder *jsontext.Decoder, field string) string {
	begin, err := decoder.ReadToken()
	if err != nil || begin.Kind() != jsontext.KindBeginObject {
		return parentNotObject
	}

	for decoder.PeekKind() == jsontext.KindString {
		name, err := decoder.ReadToken()
		if err != nil {
			return parentNotObject
		}

		if name.String() == field {
			if decoder.PeekKind() != jsontext.KindBeginObject {
				return "is not an object"
			}
			return ""
		}
		if decoder.SkipValue() != nil {
			return parentNotObject
		}
	}
	return "is missing"
}
