package binaryaffinity

import (
	"bytes"
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// member is one key of the JSON object with its unparsed value.
type member struct {
	name string
	raw  jsontext.Value
}

func (m member) isKeyword() bool { return slices.Contains(Words(), Word(m.name)) }

func (m member) path(at *field.Path) *field.Path {
	if m.isKeyword() {
		return at.Child(m.name)
	}
	return at.Key(truncate(m.name))
}

// describeKind names the JSON type of raw for an error message.
func describeKind(raw jsontext.Value) string {
	switch raw.Kind() {
	case 'n':
		return "null"
	case 't', 'f':
		return "a boolean"
	case '"':
		return "a string"
	case '0':
		return "a number"
	case '{':
		return "an object"
	case '[':
		return "a list"
	}
	return "not JSON"
}

// readObject splits a JSON object into its members, keeping their order and any duplicate keys.
func readObject(text string, at *field.Path) ([]member, *field.Error) {
	decoder := jsontext.NewDecoder(bytes.NewBufferString(text), jsontext.AllowDuplicateNames(true))
	if text == "" {
		return nil, field.Invalid(at, "", "must be a JSON object, is empty; to ask nothing, leave the annotation out")
	}
	if kind := decoder.PeekKind(); kind != '{' {
		return nil, notObjectError(decoder, at)
	}
	members, err := readMembers(decoder, at)
	if err != nil {
		return nil, err
	}
	if rest := strings.TrimLeft(text[decoder.InputOffset():], " \t\r\n"); rest != "" {
		return nil, field.Invalid(at, truncate(rest), "nothing may follow the JSON object")
	}
	return members, nil
}

func notObjectError(decoder *jsontext.Decoder, at *field.Path) *field.Error {
	raw, err := decoder.ReadValue()
	if err != nil {
		return invalidJSONError(at)
	}
	return field.Invalid(at, truncate(string(raw)), "must be a JSON object, is "+describeKind(raw))
}

func readMembers(decoder *jsontext.Decoder, at *field.Path) (members []member, bad *field.Error) {
	if _, err := decoder.ReadToken(); err != nil {
		return nil, invalidJSONError(at)
	}
	for decoder.PeekKind() != '}' {
		name, err := decoder.ReadToken()
		if err != nil || name.Kind() != '"' {
			return nil, invalidJSONError(at)
		}
		m := member{name: name.String()}
		raw, err := decoder.ReadValue()
		if err != nil {
			return nil, invalidJSONError(m.path(at))
		}
		m.raw = raw.Clone()
		members = append(members, m)
	}
	if _, err := decoder.ReadToken(); err != nil {
		return nil, invalidJSONError(at)
	}
	return members, nil
}

func invalidJSONError(at *field.Path) *field.Error {
	return &field.Error{Type: field.ErrorTypeInvalid, Field: at.String(), BadValue: field.OmitValueType{}, Detail: "is not JSON"}
}

// truncate shortens untrusted input to 64 bytes for use in a message.
func truncate(written string) string { return bounded.Shorten(written, 64) }
