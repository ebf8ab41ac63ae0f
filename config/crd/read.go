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

// object is one as the API server holds it before it validates.
type object struct {
	content map[string]any
	meta    metav1.ObjectMeta
}

func find(apiVersion, name string) (*kind, bool) {
	if versions, known := kinds()[name]; known {
		for _, k := range versions() {
			if k.gvk == schema.FromAPIVersionAndKind(apiVersion, name) {
				return k, true
			}
		}
	}
	return nil, false
}

func read(text []byte) (*kind, *object, error) {
	o := &object{}
	if err := json.UnmarshalCaseSensitivePreserveInts(text, &o.content); err != nil {
		return nil, nil, err
	}
	apiVersion, _ := o.content["apiVersion"].(string)
	name, _ := o.content["kind"].(string)
	k, known := find(apiVersion, name)
	if !known {
		return nil, nil, fmt.Errorf("there are no rules for %s of %s", name, apiVersion)
	}
	meta, found, err := objectmeta.GetObjectMeta(o.content, false)
	if err != nil {
		return nil, nil, err
	}
	pruning.PruneWithOptions(o.content, k.structural, true, structural.UnknownFieldPathOptions{})
	defaulting.PruneNonNullableNullsWithoutDefaults(o.content, k.structural)
	defaulting.Default(o.content, k.structural)
	if !found {
		return k, o, nil
	}
	o.meta = *meta
	return k, o, o.complete(k)
}

// suffix stands for the random one of a generated name.
const suffix = "00000"

// complete names an object whose name is to be generated, puts one that says no
// namespace into the default one, and gives metadata the form in which rules see it.
func (o *object) complete(k *kind) error {
	if k.namespaced && o.meta.Namespace == "" {
		o.meta.Namespace = metav1.NamespaceDefault
	}
	if o.meta.Name == "" && o.meta.GenerateName != "" {
		o.meta.Name = o.meta.GenerateName[:min(len(o.meta.GenerateName), validation.DNS1123LabelMaxLength-len(suffix))] + suffix
	}
	return objectmeta.SetObjectMeta(o.content, &o.meta)
}

// succeed gives an object that comes from a file the identity of the one that it
// is written over.
func (o *object) succeed(old *object) {
	o.meta.UID, o.meta.ResourceVersion, o.meta.Generation = old.meta.UID, "1", old.meta.Generation
	o.meta.CreationTimestamp = old.meta.CreationTimestamp
	o.meta.DeletionTimestamp, o.meta.DeletionGracePeriodSeconds = old.meta.DeletionTimestamp, old.meta.DeletionGracePeriodSeconds
}
