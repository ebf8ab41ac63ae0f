package check

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// valuesSources serves spec.valuesFrom references from the ConfigMaps and Secrets in the input.
// The JSON of an object is nil if it was dropped because the object names no class.
type valuesSources map[Key][]byte

// add indexes the documents of the core API group. The first of a name is used.
func (s valuesSources) add(documents []manifest.Document) {
	for i := range documents {
		object := documents[i].Object
		key := KeyOf(object)
		if _, seen := s[key]; !seen && object.Group == "" {
			s[key] = documents[i].JSON
		}
	}
}

// Values returns the data that a reference names, or nil if the object cannot name a class.
func (s valuesSources) Values(_ context.Context, namespace string, from review.ValuesReference) ([]byte, error) {
	object, found := s[Key{schema.GroupKind{Kind: from.Kind}, namespace, from.Name}]
	switch {
	case !found && from.Optional:
		return nil, review.ErrNoValues
	case !found:
		return nil, errNotInInput
	case object == nil: // its JSON was dropped, because it names no class
		return nil, nil
	case bytes.Contains(object, []byte(encryptedPrefix)):
		return nil, errEncrypted
	}

	text, err := readDataKey(object, from.Kind, from.Key())
	if IsEncrypted(string(text)) { // a secretGenerator has encoded an encrypted file
		return nil, errEncrypted
	}
	return text, err
}

// errNotInInput is returned for a required source that is not in the input. It is assumed to exist in
// the cluster.
var errNotInInput = errors.New("it is not in the input")

var errEncrypted = errors.New("it is encrypted; pass a decrypted copy with --classes")

// askForValues replaces the server's fix for a source that the input lacks. Naming a class would not help, because the
// chart cannot be rendered without its values.
func askForValues(v review.Verdict) review.Verdict {
	if errors.Is(v.Facts.Err, errNotInInput) || errors.Is(v.Facts.Err, errEncrypted) {
		v.Fixes = []review.Fix{{Kind: fix.Correct, Actor: fix.User, Text: "pass a readable copy of that object with --classes"}}
		v.Message = fmt.Sprintf("HelmRelease %s/%s: %s; %s", v.Facts.Subject.Namespace, v.Facts.Subject.Name, v.Problem, v.Fixes[0].Text)
	}
	return v
}

// readDataKey returns one entry of a ConfigMap or a Secret, or review.ErrNoValues if there is none. After a
// decoding error it also returns what it could decode, so that the caller can still recognize encrypted data.
func readDataKey(object []byte, kind, key string) ([]byte, error) {
	if kind == "ConfigMap" {
		var read corev1.ConfigMap
		err := json.UnmarshalCaseSensitivePreserveInts(object, &read)
		text, found := read.Data[key]
		if err == nil && !found {
			return nil, review.ErrNoValues
		}
		return []byte(text), err
	}

	// In a Secret, stringData takes precedence over data.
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
