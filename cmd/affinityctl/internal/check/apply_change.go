package check

import (
	"cmp"
	"context"
	stdjson "encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	jsonpatch "github.com/evanphx/json-patch/v5"
	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/jsonmergepatch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/config/crd"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// This file computes the objects that would result from applying the manifests of a proposed policy
// change.

// Deciding returns the kind of each document of a change. It fails for a kind that cannot affect the
// verdicts on other objects. tenants selects the kind from which Tenants are read.
func Deciding(change []manifest.Document, tenants state.TenantSource) ([]schema.GroupKind, error) {
	all := []schema.GroupKind{state.AffinityClass, state.AffinityExemption, state.Namespace, state.Node, tenants.Kind().GroupKind()}
	var found []schema.GroupKind
	for i := range change {
		kind := change[i].Object.GroupKind
		if !slices.Contains(all, kind) {
			return nil, errorAt(&change[i], fmt.Errorf("%s cannot affect other objects; a change may contain only HelmReleases, workloads and %v", change[i].Object, all))
		}
		if change[i].Defaulted && !state.Lookup(kind).Cluster { // kubectl would use the namespace of its current context
			return nil, errorAt(&change[i], fmt.Errorf("%s %s has no namespace; set metadata.namespace", kind.Kind, change[i].Object.Name))
		}
		found = append(found, kind)
	}
	return found, nil
}

// Changes computes the result of applying the documents to a State, or of deleting them if gone is set.
// The State must keep whole objects. The warnings point out likely typos, which would make the change
// smaller than intended. An error gives the position of the document.
func Changes(ctx context.Context, s *state.State, documents []manifest.Document, gone bool) (changes []audit.Change, warnings []string, err error) {
	options := s.Options()
	options.Observe = state.Observer{Object: func(kind schema.GroupKind, object client.Object) {
		changes = append(changes, audit.Change{Kind: kind, Object: object})
	}}
	applied := state.New(options)
	loader := files.NewLoader(applied)
	loader.Existing = true
	for _, d := range documents {
		switch before := cmp.Or(existingObject(applied, &d), existingObject(s, &d)); {
		case gone && before == nil:
			return nil, nil, errorAt(&d, fmt.Errorf("%s does not exist", d.Object))
		case gone:
			changes = append(changes, audit.Change{Kind: d.Object.GroupKind, Object: before, Gone: true})
		default:
			if err := applyDocument(ctx, loader, before, &d); err != nil {
				return nil, nil, err
			}
			if kind := d.Object.GroupKind; before == nil && kind != state.AffinityExemption { // an exemption takes effect whatever its name
				warnings = append(warnings, fmt.Sprintf("%s %s does not exist and is treated as new", kind.Kind, d.Object.Name))
			} else if kept := keptSettings(&d, existingObject(applied, &d)); kept != nil {
				warnings = append(warnings, fmt.Sprintf("Namespace %s is assumed to keep %s, which the file omits; if Helm or server-side apply would remove a key, set it to null",
					d.Object.Name, strings.Join(kept, ", ")))
			}
		}
	}
	for i := range loader.Findings {
		warnings = append(warnings, loader.Findings[i].String())
	}
	return changes, warnings, nil
}

// keptSettings returns the settings that a merged Namespace has although its document omits them.
func keptSettings(d *manifest.Document, merged client.Object) (kept []string) {
	if d.Object.GroupKind != state.Namespace || merged == nil {
		return nil
	}
	check := func(written, result map[string]string, keys ...string) {
		for _, key := range keys {
			_, isWritten := written[key]
			if _, isSet := result[key]; isSet && !isWritten {
				kept = append(kept, key)
			}
		}
	}
	check(d.Object.Labels, merged.GetLabels(), policy.EnforceLabel, policy.InjectLabel)
	check(d.Object.Annotations, merged.GetAnnotations(), policy.DefaultClassAnnotation, policy.AllowedClassesAnnotation)
	return kept
}

// Rejections returns the reasons for which the API server would reject the changes as updates of the
// State's objects, such as a change to an immutable field.
func Rejections(ctx context.Context, s *state.State, changes []audit.Change) (rejected []string, err error) {
	for _, change := range changes {
		before, stored := state.Object[client.Object](s, change.Kind, client.ObjectKeyFromObject(change.Object))
		if !stored || change.Gone || change.Kind.Group != state.AffinityClass.Group {
			continue
		}
		var texts [2][]byte
		for n, object := range []client.Object{change.Object, before} {
			typed := object.DeepCopyObject()
			typed.GetObjectKind().SetGroupVersionKind(state.Lookup(change.Kind).GroupVersionKind) // list items have none
			if texts[n], err = stdjson.Marshal(typed); err != nil {
				return nil, err
			}
		}
		invalid, err := crd.Validate(ctx, texts[0], texts[1])
		if err != nil {
			return nil, err
		}
		for _, each := range invalid {
			rejected = append(rejected, fmt.Sprintf("%s %s: %s: %s", change.Kind.Kind, before.GetName(), each.Field, each.Detail))
		}
	}
	return rejected, nil
}

// existingObject returns the State's object with the document's name, or nil.
func existingObject(s *state.State, d *manifest.Document) client.Object {
	name := types.NamespacedName{Namespace: d.Object.Namespace, Name: d.Object.Name}
	if state.Lookup(d.Object.GroupKind).Cluster {
		name.Namespace = ""
	}
	object, _ := state.Object[client.Object](s, d.Object.GroupKind, name)
	return object
}

// applyDocument merges a document into the existing object, validates the result and loads it.
func applyDocument(ctx context.Context, loader *files.Loader, before client.Object, d *manifest.Document) (err error) {
	if before != nil {
		if d.JSON, err = MergeApplied(before, d); err != nil {
			return errorAt(d, err)
		}
	}
	switch broken, err := validateAgainstCRD(ctx, d); {
	case err != nil:
		return err
	case broken != nil:
		return errorAt(d, errors.New(broken.Message))
	}
	return loader.Add(d)
}

// MergeApplied approximates kubectl apply. Metadata is merged, as is all of a Node or Namespace. For
// other kinds the spec is replaced, except that a release or workload without one keeps its own.
// A document with a UID was exported from a cluster and is used as is.
func MergeApplied(before client.Object, d *manifest.Document) ([]byte, error) {
	if d.Object.UID != "" {
		return d.JSON, nil
	}
	text, err := json.Marshal(before)
	if last := before.GetAnnotations()[corev1.LastAppliedConfigAnnotation]; err == nil && last != "" {
		var patch []byte // removes the fields that the last apply set and this one omits
		if patch, err = jsonmergepatch.CreateThreeWayJSONMergePatch([]byte(last), d.JSON, text); err == nil {
			text, err = jsonpatch.MergePatch(text, patch)
		}
	}
	if err != nil {
		return nil, err
	}
	if kind := d.Object.GroupKind; kind != state.Namespace && kind != state.Node {
		fields := map[string]jsontext.Value{}
		if err := json.Unmarshal(text, &fields); err != nil {
			return nil, err
		}
		if applied, _ := bounded.Fields(d.JSON); applied["spec"] != nil || kind.Group == state.AffinityClass.Group || kind == state.Tenant {
			delete(fields, "spec")
		}
		if text, err = json.Marshal(fields); err != nil {
			return nil, err
		}
	}
	return jsonpatch.MergePatch(text, d.JSON)
}
