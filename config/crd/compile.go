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

// definitions holds one CRD per file.
//
//go:embed *.io_*.yaml
var definitions embed.FS

// kindValidator holds the compiled rules for one version of a CRD.
type kindValidator struct {
	gvk        schema.GroupVersionKind
	namespaced bool
	status     bool // has a status subresource
	structural *structural.Structural
	schema     validation.SchemaValidator
	cel        *cel.Validator
}

// validatorsByKind compiles each CRD on first use. It finds the kind by a text search,
// to avoid parsing CRDs that are never needed.
var validatorsByKind = sync.OnceValue(func() map[string]func() []*kindValidator {
	files, err := definitions.ReadDir(".")
	must(err)

	all := map[string]func() []*kindValidator{}
	for _, file := range files {
		text, err := definitions.ReadFile(file.Name())
		must(err)

		// At this indentation, the first kind is spec.names.kind.
		_, rest, _ := bytes.Cut(text, []byte("\n    kind: "))
		kind, _, _ := bytes.Cut(rest, []byte("\n"))
		all[string(kind)] = sync.OnceValue(func() []*kindValidator { return compileVersions(text) })
	}
	return all
})

func compileVersions(text []byte) (all []*kindValidator) {
	definition := &apiextensionsv1.CustomResourceDefinition{}
	must(yaml.UnmarshalStrict(text, definition))

	for i := range definition.Spec.Versions {
		version := &definition.Spec.Versions[i]
		gvk := schema.GroupVersionKind{Group: definition.Spec.Group, Version: version.Name, Kind: definition.Spec.Names.Kind}
		all = append(all, compileVersion(gvk, definition.Spec.Scope == apiextensionsv1.NamespaceScoped, version))
	}
	return all
}

func compileVersion(gvk schema.GroupVersionKind, namespaced bool, version *apiextensionsv1.CustomResourceDefinitionVersion) *kindValidator {
	internal := &apiextensions.CustomResourceValidation{}
	must(apiextensionsv1.Convert_v1_CustomResourceValidation_To_apiextensions_CustomResourceValidation(version.Schema, internal, nil))

	k := &kindValidator{
		gvk:        gvk,
		namespaced: namespaced,
		status:     version.Subresources != nil && version.Subresources.Status != nil,
	}
	var err error
	k.structural, err = structural.NewStructural(internal.OpenAPIV3Schema)
	must(err)
	k.schema, _, err = validation.NewSchemaValidator(internal.OpenAPIV3Schema)
	must(err)
	const isResourceRoot = true
	k.cel = cel.NewValidator(k.structural, isResourceRoot, celconfig.PerCallLimit)
	return k
}

// must panics on an error in the embedded CRDs. No input can cause one.
func must(err error) {
	if err != nil {
		panic(fmt.Sprintf("compile the embedded CustomResourceDefinitions: %v", err))
	}
}
