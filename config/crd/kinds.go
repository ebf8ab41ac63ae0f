package crd

import (
	"bytes"
	"embed"
	"fmt"
	"sync"

	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	structural "k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/validation"
	"k8s.io/apimachinery/pkg/runtime/schema"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
	"sigs.k8s.io/yaml"
)

// definitions are the CustomResourceDefinitions, one in each file.
//
//go:embed *.io_*.yaml
var definitions embed.FS

// kind is one kind's rules, ready to run.
type kind struct {
	gvk        schema.GroupVersionKind
	namespaced bool
	status     bool // has a status that only its subresource writes
	structural *structural.Structural
	schema     validation.SchemaValidator
	cel        *cel.Validator
}

// kinds are the definitions by their kind, each read and compiled when it is first asked for: the
// name of a kind is found without reading the file.
var kinds = sync.OnceValue(func() map[string]func() []*kind {
	files, err := definitions.ReadDir(".")
	must(err)
	all := map[string]func() []*kind{}
	for _, file := range files {
		text, err := definitions.ReadFile(file.Name())
		must(err)
		_, names, _ := bytes.Cut(text, []byte("\n    kind: "))
		name, _, _ := bytes.Cut(names, []byte("\n"))
		all[string(name)] = sync.OnceValue(func() []*kind { return versions(text) })
	}
	return all
})

func versions(text []byte) (all []*kind) {
	definition := &apiextensionsv1.CustomResourceDefinition{}
	must(yaml.UnmarshalStrict(text, definition))
	for i := range definition.Spec.Versions {
		version := &definition.Spec.Versions[i]
		gvk := schema.GroupVersionKind{Group: definition.Spec.Group, Version: version.Name, Kind: definition.Spec.Names.Kind}
		all = append(all, compile(gvk, definition.Spec.Scope == apiextensionsv1.NamespaceScoped, version))
	}
	return all
}

func compile(gvk schema.GroupVersionKind, namespaced bool, version *apiextensionsv1.CustomResourceDefinitionVersion) *kind {
	internal := &apiextensions.CustomResourceValidation{}
	must(apiextensionsv1.Convert_v1_CustomResourceValidation_To_apiextensions_CustomResourceValidation(version.Schema, internal, nil))
	k := &kind{gvk: gvk, namespaced: namespaced, status: version.Subresources != nil && version.Subresources.Status != nil}
	var err error
	k.structural, err = structural.NewStructural(internal.OpenAPIV3Schema)
	must(err)
	k.schema, _, err = validation.NewSchemaValidator(internal.OpenAPIV3Schema)
	must(err)
	k.cel = cel.NewValidator(k.structural, true, celconfig.PerCallLimit)
	return k
}

// must panics of what no input can cause: the definitions are part of the program.
func must(err error) {
	if err != nil {
		panic(fmt.Sprintf("the CustomResourceDefinitions of this program: %v", err))
	}
}
