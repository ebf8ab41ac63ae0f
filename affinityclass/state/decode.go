package state

import (
	"encoding/json"
	"errors"
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	kjson "sigs.k8s.io/json"
)

// This file decodes Kubernetes objects and reports their unknown and duplicate fields.

// Finding is a problem with a field that does not prevent decoding the object, such as an unknown
// or duplicate field.
type Finding struct {
	Path    string // for example spec.template.spec.nodeSelectr
	Problem Problem
	Near    string // the closest known field or value, or "" if none is close
}

// Problem is the type of a Finding.
type Problem string

// The types of Finding. The caller decides whether each is an error or a warning.
const (
	UnknownField   Problem = "unknown field"
	UnknownValue   Problem = "unknown value" // Path ends with the value
	DuplicateField Problem = "duplicate field"
	Illegible      Problem = "invalid field" // the worst case is assumed for the object; see ClampQuantities
)

func (f Finding) String() string {
	if f.Problem == Illegible {
		return fmt.Sprintf("invalid field %q; assuming the worst case for this object", f.Path)
	}
	if f.Near != "" {
		return fmt.Sprintf("%s %q: did you mean %q?", f.Problem, f.Path, f.Near)
	}
	return fmt.Sprintf("%s %q", f.Problem, f.Path)
}

// Decode unmarshals a JSON object the way the API server does: field names are case-sensitive and
// integers stay integers. It returns unknown fields as findings, not as an error, and applies
// ClampQuantities to the result. Duplicate fields are reported by manifest.Document instead.
func Decode(text []byte, into any) ([]Finding, error) {
	unknownFields, err := kjson.UnmarshalStrict(text, into, kjson.DisallowUnknownFields)
	if err != nil {
		return nil, err
	}
	ClampQuantities(into)

	var findings []Finding
	for _, each := range unknownFields {
		finding := Finding{Problem: UnknownField}
		var field kjson.FieldError
		if errors.As(each, &field) {
			finding.Path = field.FieldPath()
		}
		finding.Near = suggestField(into, finding.Path)
		findings = append(findings, finding)
	}
	return findings, nil
}

// Inspect returns the findings for a JSON object of a registered or built-in kind. It returns none
// for other kinds, whose schema it does not know.
func Inspect(kind schema.GroupVersionKind, text []byte) ([]Finding, error) {
	if kind.Group == kaironGroup {
		return inspectMachine(kind.GroupKind(), text), nil
	}

	entry := Lookup(kind.GroupKind())
	if entry != nil && entry.Version == kind.Version && !entry.isUnstructured() {
		return Decode(text, entry.newObject())
	}
	if builtIn, err := scheme.Scheme.New(kind); err == nil {
		return Decode(text, builtIn)
	}
	return nil, nil
}

func (k *Kind) isUnstructured() bool {
	_, ok := k.newObject().(*unstructured.Unstructured)
	return ok
}

// errStatusInInput reports that the input contains an API server error in place of objects, which
// means that the snapshot is incomplete.
var errStatusInInput = errors.New("the input contains an API server error instead of objects")

// Refusal returns an error if the object is a metav1.Status, which the API server sends when it refuses a request.
// It returns nil for any other kind.
func Refusal(kind schema.GroupKind, text []byte) error {
	if kind != (schema.GroupKind{Kind: "Status"}) {
		return nil
	}

	var status struct {
		Message string `json:"message"`
	}
	if err := json.Unmarshal(text, &status); err != nil {
		return err
	}
	return fmt.Errorf("%w: %s", errStatusInInput, status.Message)
}

// Decode unmarshals a JSON object of this kind. A namespaced object that has no namespace gets the
// given one.
func (k *Kind) Decode(text []byte, namespace string) (client.Object, []Finding, error) {
	object := k.newObject()
	findings, err := decodeObject(text, object)
	if err != nil {
		return nil, nil, err
	}

	if object.GetNamespace() == "" && !k.Cluster {
		object.SetNamespace(namespace)
	}
	return object, findings, nil
}

// decodeObject is like Decode, but also accepts an Unstructured, which it fills without requiring a kind.
func decodeObject(text []byte, object client.Object) ([]Finding, error) {
	untyped, isUntyped := object.(*unstructured.Unstructured)
	if !isUntyped {
		return Decode(text, object)
	}

	content := map[string]any{}
	findings, err := Decode(text, &content)
	if err != nil {
		return nil, err
	}
	untyped.Object = content
	// Decode passed only the map to ClampQuantities, which ignores maps.
	return append(findings, ClampQuantities(untyped)...), nil
}
