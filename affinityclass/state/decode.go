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

// Finding is what is read past of an object that can be read all the same: a field that is
// not known where it stands, or stands there twice.
type Finding struct {
	Path    string // such as spec.template.spec.nodeSelectr
	Problem Problem
	Near    string // the known field that it may have been meant to be; empty: none
}

// Problem is what is wrong with a field.
type Problem string

// The problems. Whether one is an error or a warning is the choice of who asks.
const (
	UnknownField   Problem = "unknown field"
	UnknownValue   Problem = "unknown value" // the path ends with it
	DuplicateField Problem = "duplicate field"
	Illegible      Problem = "taken for the worst, since this cannot be read:"
)

func (f Finding) String() string {
	if f.Near != "" {
		return fmt.Sprintf("%s %q: did you mean %q?", f.Problem, f.Path, f.Near)
	}
	return fmt.Sprintf("%s %q", f.Problem, f.Path)
}

// Decode reads an object in JSON as the API server reads one: names of fields are told
// apart by case, and integers stay whole. It is the only reader of objects there is. The
// findings are of fields that are not known, which is no error there by default; the error
// says what is. Which fields of a file stand twice its manifest.Document says.
func Decode(text []byte, into any) ([]Finding, error) {
	strict, err := kjson.UnmarshalStrict(text, into, kjson.DisallowUnknownFields)
	if err != nil {
		return nil, err
	}
	ClampQuantities(into)
	var findings []Finding
	for _, each := range strict {
		findings = append(findings, newFinding(each, into))
	}
	return findings, nil
}

func newFinding(err error, into any) Finding {
	finding := Finding{Problem: UnknownField}
	var field kjson.FieldError
	if errors.As(err, &field) {
		finding.Path = field.FieldPath()
	}
	finding.Near = suggestField(into, finding.Path)
	return finding
}

// Inspect gives the findings of an object whose kind is known here or to Kubernetes; of any
// other there are none.
func Inspect(kind schema.GroupVersionKind, text []byte) ([]Finding, error) {
	if kind.Group == kaironGroup {
		return inspectMachine(kind.GroupKind(), text), nil
	}
	var into any
	if entry := Lookup(kind.GroupKind()); entry != nil && entry.Version == kind.Version && !entry.isUnstructured() {
		into = entry.newObject()
	} else if object, err := scheme.Scheme.New(kind); err == nil {
		into = object
	}
	if into == nil {
		return nil, nil
	}
	return Decode(text, into)
}

func (k *Kind) isUnstructured() bool {
	_, ok := k.newObject().(*unstructured.Unstructured)
	return ok
}

// errStatusInInput is what an API server answers instead of what it was asked for: a dump with
// it lacks a part.
var errStatusInInput = errors.New("instead of objects the API server answered")

// Refusal is the error that a metav1.Status among objects stands for; nil for any other
// object.
func Refusal(kind schema.GroupKind, text []byte) error {
	if kind != (schema.GroupKind{Kind: "Status"}) {
		return nil
	}
	var said struct {
		Message string `json:"message"`
	}
	if err := json.Unmarshal(text, &said); err != nil {
		return err
	}
	return fmt.Errorf("%w: %s", errStatusInInput, said.Message)
}

// Decode reads an object of the kind in JSON, in the namespace that it gets where the
// text gives none.
func (k *Kind) Decode(text []byte, namespace string) (client.Object, []Finding, error) {
	object := k.newObject()
	var into any = object
	content := map[string]any{}
	untyped, isUntyped := object.(*unstructured.Unstructured)
	if isUntyped {
		into = &content
	}
	findings, err := Decode(text, into)
	if err != nil {
		return nil, nil, err
	}
	if isUntyped {
		untyped.Object = content
		findings = append(findings, ClampQuantities(untyped)...)
	}
	if object.GetNamespace() == "" && !k.Cluster {
		object.SetNamespace(namespace)
	}
	return object, findings, nil
}
