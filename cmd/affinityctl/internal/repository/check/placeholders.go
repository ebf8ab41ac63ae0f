package check

import (
	"bytes"
	stdjson "encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file handles the values that are not known until deployment: variables such as ${ZONE}, and
// values that SOPS has encrypted. A verdict that depends on one is Unknown.

const encryptedPrefix = "ENC[AES256_GCM,"

// placeholder matches a variable, or the start of an encrypted value, in JSON text.
var placeholder = regexp.MustCompile(`\$\{[^{}"]*\}|` + regexp.QuoteMeta(encryptedPrefix))

// IsEncrypted reports whether SOPS has encrypted a value, or a part of it.
func IsEncrypted(value string) bool { return strings.Contains(value, encryptedPrefix) }

// VariableFix is the advice for the cause MissingVariable.
const VariableFix = "pass the ConfigMaps and Secrets of postBuild.substituteFrom, decrypted, with --classes, or substitute the variables first"

// findPlaceholder returns an Omission for the first placeholder in the values, or nil.
func findPlaceholder(values ...any) *Omission {
	text, _ := stdjson.Marshal(values) // they were decoded from JSON
	found := string(placeholder.Find(text))
	switch found {
	case "":
		return nil
	case encryptedPrefix:
		return &Omission{Cause: MissingVariable, Detail: "a value is encrypted", Fix: "pass the output of sops decrypt with -f, and leave the file out with --exclude"}
	}
	return &Omission{Cause: MissingVariable, Detail: found + " has no value", Fix: VariableFix}
}

// placeholderInObject returns an Omission for a placeholder that may be why an object is denied, or nil.
func placeholderInObject(document *manifest.Document) *Omission {
	object := document.Object
	values := []any{object.Name, object.Namespace, OwnMetadata(object.Labels), OwnMetadata(object.Annotations)}
	if object.Release != nil {
		values = append(values, object.Release.Class)
	}
	isPolicy := object.GroupKind == state.AffinityClass || object.GroupKind == state.AffinityExemption || object.GroupKind == state.Tenant
	if isPolicy { // any of its fields may matter
		values = append(values, stdjson.RawMessage(document.JSON))
	}
	return findPlaceholder(values...)
}

// OwnMetadata returns the labels or annotations of this project.
func OwnMetadata(all map[string]string) map[string]string {
	domain, _, _ := strings.Cut(policy.ClassAnnotation, "/")
	own := maps.Clone(all)
	maps.DeleteFunc(own, func(key, _ string) bool { return !strings.HasPrefix(key, domain+"/") })
	return own
}

// placeholderInPod returns an Omission for a placeholder that may be why a Pod is denied. It returns nil
// if there is none, or if the Pod contradicts its class whatever the placeholders stand for.
func placeholderInPod(item *Item, request *review.Request, violations []affinityclass.Violation, classes []string) *Omission {
	// A violation is a contradiction if the Pod requires another value (Got) for a node label than the class does
	// (Want). NotImplied means that its node affinity merely allows other values.
	contradicts := slices.ContainsFunc(violations, func(v affinityclass.Violation) bool {
		hasOtherValue := v.Key != "" && v.Got != "" && v.Got != affinityclass.NotImplied
		if !hasOtherValue {
			return false
		}
		return findPlaceholder(v.Key, v.Got, v.Want) == nil // a placeholder might stand for a value that matches
	})
	if contradicts {
		return nil
	}

	spec := request.Pod.Spec.PodSpec()
	values := []any{classes, request.Namespace, spec.NodeSelector, spec.NodeName, spec.RuntimeClassName}
	if spec.Affinity != nil && spec.Affinity.NodeAffinity != nil {
		values = append(values, spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution)
	}
	return findPlaceholder(values, OwnMetadata(item.document.Object.Annotations), OwnMetadata(request.Pod.Metadata.Annotations))
}

// withoutSOPSMetadata returns the object without the top-level field that SOPS adds and Flux removes.
func withoutSOPSMetadata(document *manifest.Document) *manifest.Document {
	if !bytes.Contains(document.JSON, []byte(encryptedPrefix)) {
		return document
	}
	var fields map[string]stdjson.RawMessage
	if err := stdjson.Unmarshal(document.JSON, &fields); err != nil || fields["sops"] == nil {
		return document
	}

	delete(fields, "sops")
	stripped := *document
	stripped.JSON, _ = stdjson.Marshal(fields) // it was decoded from JSON
	return &stripped
}
