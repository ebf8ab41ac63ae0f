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

// given are documents of which releases may take values.
type given []manifest.Document

func (g given) Values(_ context.Context, namespace string, from review.ValuesReference) ([]byte, error) {
	for i := range g {
		object := g[i].Object
		if object.GroupKind != (schema.GroupKind{Kind: from.Kind}) || object.Namespace != namespace || object.Name != from.Name {
			continue
		}
		if g[i].JSON == nil {
			return nil, nil // no class is named in it
		}
		return valuesIn(g[i].JSON, from.Kind, from.Key())
	}
	if from.Optional {
		return nil, review.ErrNoValues
	}
	return nil, errNotGiven
}

// errNotGiven: what is not among the documents, and has to be there, exists all the same.
var errNotGiven = errors.New("it is not among what was given")

func valuesIn(object []byte, kind, key string) ([]byte, error) {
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

// mayNameAClass says whether a release may name its class in an object, whose text is then
// kept. That of a Secret does not show it.
func mayNameAClass(document *manifest.Document) bool {
	switch document.Object.GroupKind {
	case schema.GroupKind{Kind: "Secret"}:
		return true
	case schema.GroupKind{Kind: "ConfigMap"}:
		return bytes.Contains(document.JSON, []byte("affinityClass"))
	}
	return false
}
