package crd

import (
	"fmt"

	structural "k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/defaulting"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/objectmeta"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/pruning"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/json"
)

// object is a decoded object after pruning and defaulting.
type object struct {
	content map[string]any
	meta    metav1.ObjectMeta
}

func findValidator(apiVersion, kind string) (*kindValidator, bool) {
	versions, known := validatorsByKind()[kind]
	if !known {
		return nil, false
	}

	for _, k := range versions() {
		if k.gvk == schema.FromAPIVersionAndKind(apiVersion, kind) {
			return k, true
		}
	}
	return nil, false
}

// Default decodes an object of one of the project's kinds. Like the API server, it drops unknown fields
// and applies defaults.
func Default(text []byte) (map[string]any, error) {
	_, o, err := decodeObject(text)
	if err != nil {
		return nil, err
	}
	return o.content, nil
}

// decodeObject decodes, prunes and defaults an object, and returns the validator for its kind.
func decodeObject(text []byte) (*kindValidator, *object, error) {
	o := &object{}
	if err := json.UnmarshalCaseSensitivePreserveInts(text, &o.content); err != nil {
		return nil, nil, err
	}

	apiVersion, _ := o.content["apiVersion"].(string)
	kind, _ := o.content["kind"].(string)
	k, known := findValidator(apiVersion, kind)
	if !known {
		return nil, nil, fmt.Errorf("there are no rules for %s of %s", kind, apiVersion)
	}

	const dropMalformedFields = false
	meta, hasMeta, err := objectmeta.GetObjectMeta(o.content, dropMalformedFields)
	if err != nil {
		return nil, nil, err
	}

	const isResourceRoot = true
	pruning.PruneWithOptions(o.content, k.structural, isResourceRoot, structural.UnknownFieldPathOptions{})
	defaulting.PruneNonNullableNullsWithoutDefaults(o.content, k.structural)
	defaulting.Default(o.content, k.structural)

	if !hasMeta {
		return k, o, nil
	}
	o.meta = *meta
	return k, o, o.defaultMetadata(k)
}

// generatedSuffix replaces the random suffix that the API server appends to
// generateName.
const generatedSuffix = "00000"

// defaultMetadata sets the default namespace and the generated name, and writes the
// metadata back into the content, where CEL rules read it.
func (o *object) defaultMetadata(k *kindValidator) error {
	if k.namespaced && o.meta.Namespace == "" {
		o.meta.Namespace = metav1.NamespaceDefault
	}
	if o.meta.Name == "" && o.meta.GenerateName != "" {
		prefixLength := min(len(o.meta.GenerateName), validation.DNS1123LabelMaxLength-len(generatedSuffix))
		o.meta.Name = o.meta.GenerateName[:prefixLength] + generatedSuffix
	}
	return objectmeta.SetObjectMeta(o.content, &o.meta)
}

// copyIdentityFrom copies the metadata that the API server sets from the stored
// object. An object from a file lacks it, and update validation requires it.
func (o *object) copyIdentityFrom(old *object) {
	o.meta.UID = old.meta.UID
	o.meta.ResourceVersion = "1" // an update needs one, whatever its value
	o.meta.Generation = old.meta.Generation
	o.meta.CreationTimestamp = old.meta.CreationTimestamp
	o.meta.DeletionTimestamp = old.meta.DeletionTimestamp
	o.meta.DeletionGracePeriodSeconds = old.meta.DeletionGracePeriodSeconds
}
