package review

import (
	"fmt"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// classRef names a class, and says where it does.
type classRef struct {
	class string // empty: none
	field string // empty for a Pod's, which is named on its release
	why   string // set: what was written there is not the name of a class
	// unread is what may name one and does not exist yet, in words.
	unread string
	// hidden: it stands in a Secret, whose text nobody is told but where it is a class's name.
	hidden bool
}

// hide keeps to itself what was written in a Secret.
func (r *classRef) hide() {
	r.hidden = true
	if r.malformed() {
		r.class, r.why = "", "it is not the name of an AffinityClass"
	}
}

const nameAnother = "name another class"

func (r *classRef) ofPod() bool { return r.field == "" }

// another asks for another class where this one was named.
func (r *classRef) another() string {
	if r.ofPod() {
		return nameAnother + " on the application"
	}
	return nameAnother
}

// String is the class with its place, for people.
func (r *classRef) String() string {
	if r.ofPod() {
		return fmt.Sprintf("AffinityClass %q", quoted(r.class))
	}
	return fmt.Sprintf("AffinityClass %q (%s)", quoted(r.class), r.field)
}

// malformed says whether a person has to mend it before anything can be decided.
func (r *classRef) malformed() bool { return r.why != "" }

const valuesField = "spec.values.affinityClass"

// classRef reads the class that a release names: in its values, else by the annotation
// for charts that cannot have it there.
func (h *HelmRelease) classRef(v *values) classRef {
	r := readClassName(valuesField, v.AffinityClass)
	if r.class != "" || r.malformed() {
		return r
	}
	name := h.Metadata.Annotations[policy.ClassAnnotation]
	return named("metadata.annotations["+policy.ClassAnnotation+"]", name)
}

// readClassName reads a class named in JSON. Absent, null and empty name none.
func readClassName(field string, value jsontext.Value) classRef {
	if empty(value) {
		return classRef{field: field}
	}
	var name string
	if err := json.Unmarshal(value, &name); err != nil {
		return classRef{field: field, why: fmt.Sprintf("it is %s, and has to be a string", kindOf(value))}
	}
	return named(field, name)
}

func named(field, name string) classRef {
	r := classRef{class: name, field: field}
	if name != "" {
		if why := policy.MalformedName(name); why != "" {
			r.why = fmt.Sprintf("%q is not the name of an AffinityClass: %s", quoted(name), why)
		}
	}
	return r
}

// kindOf calls a JSON value by its kind.
func kindOf(value jsontext.Value) string {
	switch value.Kind() {
	case '{':
		return "an object"
	case '[':
		return "a list"
	case '"':
		return "a string"
	case '0':
		return "a number"
	default:
		return "a boolean"
	}
}

// readValues reads the two values, once; false when the values are no object.
func (h *HelmRelease) readValues() (v values, object bool) {
	if h.read == nil {
		h.read = &readValues{object: true}
		if !empty(h.Spec.Values) {
			h.read.object = h.Spec.Values.Kind() == '{' && json.Unmarshal(h.Spec.Values, &h.read.values) == nil
		}
	}
	return h.read.values, h.read.object
}

// longestQuoted bounds what a message repeats of a text that its writer chose, in bytes.
const longestQuoted = 100

func quoted(chosen string) string { return bounded.Shorten(chosen, longestQuoted) }
