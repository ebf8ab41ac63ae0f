// Package classref checks that a namespace may use a class that an object names, and suggests another
// class if it may not.
package classref

import (
	"fmt"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/patch"
)

// Ref is a reference to an AffinityClass by name, with the field in which the name was found.
type Ref struct {
	Class string // empty if no class is named
	Field string // empty for a Pod, whose class is named on its release
	Why   string // why the value is not a valid class name; empty if it is
	// Unread describes a valuesFrom source that might name a class but could not be read.
	Unread string
	// Hidden is set if the value may be confidential, as in a Secret. It is then shown only if such a class exists.
	Hidden bool
	// Source says where a Pod's class is named, if not on its release.
	Source string
}

// Hide marks the reference as confidential, and drops an invalid value so that it is never
// shown.
func (r *Ref) Hide() {
	r.Hidden = true
	if r.Malformed() {
		r.Class = ""
		r.Why = "it is not the name of an AffinityClass"
	}
}

const nameAnother = "name another class"

func (r *Ref) ofPod() bool { return r.Field == "" }

// Another returns the advice to name a different class.
func (r *Ref) Another() string {
	if r.Source != "" {
		return nameAnother + " in " + r.Source
	}
	if r.ofPod() {
		return nameAnother + " in its release"
	}
	return nameAnother
}

// String describes the class and the field that names it.
func (r *Ref) String() string {
	if r.ofPod() {
		return fmt.Sprintf("AffinityClass %q", message.Quoted(r.Class))
	}
	return fmt.Sprintf("AffinityClass %q (%s)", message.Quoted(r.Class), r.Field)
}

// Malformed reports whether the value is not a valid class name.
func (r *Ref) Malformed() bool { return r.Why != "" }

// IsEmpty reports whether the field names nothing: neither a class nor an invalid value.
func (r *Ref) IsEmpty() bool { return r.Class == "" && !r.Malformed() }

// Read reads a class name from JSON. An absent, null or empty value names no class.
func Read(field string, value jsontext.Value) Ref {
	if patch.IsEmpty(value) {
		return Ref{Field: field}
	}
	var name string
	if err := json.Unmarshal(value, &name); err != nil {
		return Ref{Field: field, Why: fmt.Sprintf("it is %s, but must be a string", DescribeJSONKind(value))}
	}
	return New(field, name)
}

// New returns the reference for a name, which may be empty or invalid.
func New(field, name string) Ref {
	r := Ref{Class: name, Field: field}
	if name != "" {
		if why := policy.MalformedName(name); why != "" {
			r.Why = fmt.Sprintf("%q is not the name of an AffinityClass: %s", message.Quoted(name), why)
		}
	}
	return r
}

// DescribeJSONKind returns the type of a JSON value for a message, such as "a list".
func DescribeJSONKind(value jsontext.Value) string {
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

// The fields in which classes are named.
const (
	ValuesField      = "spec.values.affinityClass"   // of a HelmRelease
	ApplicationField = "spec.affinityClass"          // of an application
	AllowedField     = "spec.allowedAffinityClasses" // of a Tenant
)
