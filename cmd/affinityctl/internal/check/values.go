package check

import (
	"bytes"
	"context"
	"errors"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// valuesSources serves spec.valuesFrom references from the ConfigMaps and Secrets in the input.
type valuesSources []manifest.Document

func (g valuesSources) Values(_ context.Context, namespace string, from review.ValuesReference) ([]byte, error) {
	for i := range g {
		object := g[i].Object
		if object.GroupKind != (schema.GroupKind{Kind: from.Kind}) || object.Namespace != namespace || object.Name != from.Name {
			continue
		}
		if g[i].JSON == nil {
			return nil, nil // the JSON was dropped because it names no class
		}
		return readDataKey(g[i].JSON, from.Kind, from.Key())
	}
	if from.Optional {
		return nil, review.ErrNoValues
	}
	return nil, errNotInInput
}

// errNotInInput is returned for a required source that is not in the input. It is assumed to exist in
// the cluster.
var errNotInInput = errors.New("it is not among what was given")

func readDataKey(object []byte, kind, key string) ([]byte, error) {
	if kind == "ConfigMap" {
		var read corev1.ConfigMap
		err := json.UnmarshalCaseSensitivePreserveInts(object, &read)
		if text, found := read.Data[key]; found || err != nil {
			return []byte(text), err
		}
		return nil, review.ErrNoValues
	}
	var read corev1.Secret
	err := json.UnmarshalCaseSensitivePreserveInts(object, &read)
	if text, found := read.StringData[key]; found || err != nil {
		return []byte(text), err
	}
	if text, found := read.Data[key]; found {
		return text, nil
	}
	return nil, review.ErrNoValues
}

// mayNameAClass reports whether an object could supply a release's class, in which case its JSON is
// kept. A Secret always could, because its data is base64-encoded.
func mayNameAClass(document *manifest.Document) bool {
	switch document.Object.GroupKind {
	case schema.GroupKind{Kind: "Secret"}:
		return true
	case schema.GroupKind{Kind: "ConfigMap"}:
		return bytes.Contains(document.JSON, []byte("affinityClass"))
	}
	return false
}
