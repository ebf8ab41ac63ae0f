package change

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change/apply"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/config/crd"
	"github.com/cozystack/affinityclass/lineage"
)

// This file computes the classes, exemptions, Tenants, Namespaces and Nodes that would result from a change.

// mergePolicies computes the result of applying the documents to a State, or of deleting them if gone is set.
// The State must keep whole objects. The warnings point out likely typos, which would make the change
// smaller than intended. An error gives the position of the document.
func mergePolicies(ctx context.Context, s *state.State, documents []manifest.Document, gone bool, merger *apply.Merger) (changes []scan.Change, warnings []string, err error) {
	// The documents are loaded into a second State, whose observer records each decoded object as a change.
	options := s.Options()
	options.Observe = state.Observer{Object: func(kind schema.GroupKind, object client.Object) {
		changes = append(changes, scan.Change{Kind: kind, Object: object})
	}}
	applied := state.New(options)
	loader := files.NewLoader(applied)
	loader.Existing = true // as in a snapshot of a cluster, every object must have a name

	for i, d := range documents {
		if isRepeated(&d, documents[:i]) {
			continue
		}
		kind := d.Object.GroupKind
		// If an earlier document changed the same object, this one applies on top of that result.
		before := cmp.Or(existingObject(applied, &d), existingObject(s, &d))

		needsObject := gone || merger.Patch
		if needsObject && before == nil {
			return nil, nil, d.WrapError(source.NotFound(d.Object.String(), "%s does not exist", d.Object))
		}
		if gone {
			changes = append(changes, scan.Change{Kind: kind, Object: before, Gone: true})
			continue
		}

		// Loading the merged object appends it to changes, through the observer above.
		if err := applyDocument(ctx, loader, merger, before, &d); err != nil {
			return nil, nil, err
		}

		// Warn if a Namespace keeps settings that the file omits, and the merger could not determine whether
		// applying the file would remove them. merger.Unclear lists the objects with several possible results.
		kept := keptSettings(&d, existingObject(applied, &d))
		isUnclear := slices.ContainsFunc(merger.Unclear, func(u apply.Unclear) bool { return u.Object == d.Object })
		if kept != nil && isUnclear {
			warnings = append(warnings, fmt.Sprintf("Namespace %s is assumed to keep %s, which the file omits; if Helm or server-side apply would remove a key, set it to null",
				d.Object.Name, strings.Join(kept, ", ")))
		}
	}

	for i := range loader.Findings {
		warnings = append(warnings, loader.Findings[i].String())
	}
	return changes, append(warnings, ignoredDefaults(s, applied.Policy(), changes)...), nil
}

// ignoredDefaults warns about each changed Namespace whose list of allowed classes lacks its default class. Such a
// default has no effect, so the verdicts say only that the Pods name no class. It skips a Namespace that
// validatePolicies rejects.
func ignoredDefaults(stored *state.State, applied *policy.Snapshot, changes []scan.Change) (warnings []string) {
	for _, change := range changes {
		if change.Kind != state.Namespace || len(validateNamespaceChange(stored, change)) > 0 {
			continue
		}
		name := change.Object.GetName()
		settings, _ := applied.Namespace(name)
		nsPolicy := applied.NamespacePolicy(name)
		// If a Tenant is missing, no class is allowed, and the list of allowed classes is not to blame.
		if settings.DefaultClass != "" && !nsPolicy.Missing && !nsPolicy.Allows(settings.DefaultClass) {
			warnings = append(warnings, fmt.Sprintf("the default class %q of Namespace %s has no effect, because it is not among the allowed classes", settings.DefaultClass, name))
		}
	}
	return warnings
}

// isRepeated reports whether a document equals the previous one for the same object.
func isRepeated(d *manifest.Document, earlier []manifest.Document) bool {
	for _, other := range slices.Backward(earlier) {
		// Compare the names first, which is cheaper than formatting both objects.
		if other.Object.Name == d.Object.Name && other.Object.String() == d.Object.String() {
			return bytes.Equal(other.JSON, d.JSON)
		}
	}
	return false
}

// keptSettings returns the settings that a merged Namespace has although its document omits them. Another
// way of applying the file may remove them, and the namespace may then stop being governed. That needs its own
// warning: a report lists only the workloads that get worse, and no workload would.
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

// validatePolicies returns the reasons for which the API server would reject the changes to a State, such as an invalid
// mode of a Namespace, or an edit of a selector that was delivered to a HelmRelease.
func validatePolicies(ctx context.Context, s *state.State, changes []scan.Change) (rejected []string, err error) {
	for _, change := range changes {
		for _, invalid := range validateNamespaceChange(s, change) {
			rejected = append(rejected, "Namespace "+change.Object.GetName()+": "+invalid.Error())
		}

		// Of the other kinds, only this project's are validated, because only their CRDs are available offline.
		// mergePolicies has validated the new objects.
		before, stored := state.Object[client.Object](s, change.Kind, client.ObjectKeyFromObject(change.Object))
		if !stored || change.Gone || change.Kind.Group != state.AffinityClass.Group {
			continue
		}

		newJSON, err := marshalWithKind(change.Object, change.Kind)
		if err != nil {
			return nil, err
		}
		oldJSON, err := marshalWithKind(before, change.Kind)
		if err != nil {
			return nil, err
		}

		invalid, err := crd.Validate(ctx, newJSON, oldJSON)
		if err != nil {
			return nil, err
		}
		for _, each := range invalid {
			rejected = append(rejected, fmt.Sprintf("%s %s: %s: %s", change.Kind.Kind, before.GetName(), each.Field, each.Detail))
		}
	}
	return rejected, nil
}

// validateNamespaceChange returns the reasons for which the API server would reject a change, if it writes a Namespace.
func validateNamespaceChange(s *state.State, change scan.Change) field.ErrorList {
	if change.Kind != state.Namespace || change.Gone {
		return nil
	}

	metadataOf := func(o client.Object) *lineage.Object {
		return &lineage.Object{Name: o.GetName(), Labels: o.GetLabels(), Annotations: o.GetAnnotations()}
	}
	var stored *lineage.Object
	if object, exists := state.Object[client.Object](s, change.Kind, client.ObjectKeyFromObject(change.Object)); exists {
		stored = metadataOf(object)
	}
	return check.ValidateNamespaceWrite(stored, metadataOf(change.Object))
}

// marshalWithKind returns the JSON of an object with its apiVersion and kind, which list items lack.
func marshalWithKind(object client.Object, kind schema.GroupKind) ([]byte, error) {
	typed := object.DeepCopyObject()
	typed.GetObjectKind().SetGroupVersionKind(state.Lookup(kind).GroupVersionKind)
	return json.Marshal(typed)
}

// existingObject returns the State's object with the document's name, or nil.
func existingObject(s *state.State, d *manifest.Document) client.Object {
	name := types.NamespacedName{Namespace: d.Object.Namespace, Name: d.Object.Name}
	isClusterScoped := state.Lookup(d.Object.GroupKind).Cluster
	if isClusterScoped {
		name.Namespace = "" // the document may have been given the default namespace
	}
	object, _ := state.Object[client.Object](s, d.Object.GroupKind, name)
	return object
}

// applyDocument merges a document into the existing object, validates the result and loads it. It replaces d.JSON
// with the merged object. before is nil for a new object.
func applyDocument(ctx context.Context, loader *files.Loader, merger *apply.Merger, before client.Object, d *manifest.Document) error {
	if before != nil {
		stored, err := json.Marshal(before)
		if err != nil {
			return d.WrapError(err)
		}
		d.JSON, err = merger.Merge(stored, d)
		if err != nil {
			return d.WrapError(err)
		}
	}

	malformed, err := check.ValidateAgainstCRD(ctx, d)
	if err != nil {
		return err
	}
	if malformed != nil {
		return d.WrapError(errors.New(malformed.Message))
	}
	return loader.Add(d)
}
