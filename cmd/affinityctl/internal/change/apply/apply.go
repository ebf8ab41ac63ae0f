// Package apply computes the object that the API server stores when a manifest is applied. It uses the libraries
// of kubectl and of the API server, and assumes that the manifest is applied as the stored object was.
package apply

import (
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/json"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
)

type object = unstructured.Unstructured

// Merger merges the manifests of one change with their stored objects. A manifest has several possible results
// if the stored object does not show who owns the fields that the manifest omits.
type Merger struct {
	Variant int // selects among the possible results; 0 is the most likely one
	// Patch is true if the manifests are patches, so all omitted fields stay. The node selector of a class counts as one
	// field, so a patch that has one replaces it.
	Patch bool

	Unclear []Unclear // the objects so far that have several possible results
}

// Unclear describes an object that has several possible results.
type Unclear struct {
	Object   *lineage.Object
	Variants int
	Fields   []string // the paths at which the results differ
}

// Merge returns the JSON of a stored object after a manifest is applied to it. If several distinct results
// are possible, it adds the object to m.Unclear and returns the one that m.Variant selects, or the last one
// if there are not that many.
func (m *Merger) Merge(storedJSON []byte, d *manifest.Document) ([]byte, error) {
	_, results, err := m.mergeAll(storedJSON, d)
	if err != nil {
		return nil, err
	}

	// Drop the repeated results, and collect the fields in which the others differ from the most likely one.
	var distinct []*object
	var fields []string
	for _, result := range results {
		isRepeated := slices.ContainsFunc(distinct, func(other *object) bool { return differences(other, result) == nil })
		if !isRepeated {
			distinct = append(distinct, result)
			fields = append(fields, differences(results[0], result)...)
		}
	}
	if len(distinct) > 1 {
		slices.Sort(fields)
		m.Unclear = append(m.Unclear, Unclear{d.Object, len(distinct), slices.Compact(fields)})
	}
	return distinct[min(m.Variant, len(distinct)-1)].MarshalJSON()
}

// mergeAll returns the decoded stored object, and all its possible versions after a manifest is applied.
func (m *Merger) mergeAll(storedJSON []byte, d *manifest.Document) (stored *object, results []*object, err error) {
	stored = &object{}
	if err := json.Unmarshal(storedJSON, &stored.Object); err != nil {
		return nil, nil, err
	}
	file := &object{}
	if err := file.UnmarshalJSON(d.JSON); err != nil {
		return nil, nil, err
	}
	stored.SetGroupVersionKind(file.GroupVersionKind()) // a typed object from a list has none
	file.SetNamespace(stored.GetNamespace())

	results, err = m.possibleResults(stored, file)
	if err != nil {
		return nil, nil, err
	}
	for _, result := range results {
		restoreServerFields(result, stored)
	}
	return stored, results, nil
}

// possibleResults returns at least one result, and the most likely one first. The stored object shows how it
// was applied before: kubectl's client-side apply leaves the last-applied annotation, and server-side apply
// and Helm leave managedFields. That decides which of the omitted fields are removed.
func (m *Merger) possibleResults(stored, file *object) ([]*object, error) {
	// A handwritten manifest has no UID. A file with one is a whole object that kubectl printed, as for
	// kubectl label --dry-run, so it replaces the stored object.
	if file.GetUID() != "" {
		return []*object{file}, nil
	}

	// A patch removes nothing, just like a client-side apply without a previous manifest.
	if m.Patch {
		base := stored.DeepCopy()
		_, hasSelector, _ := unstructured.NestedFieldNoCopy(file.Object, "spec", "nodeSelector")
		if hasSelector && file.GroupVersionKind().GroupKind() == state.AffinityClass {
			unstructured.RemoveNestedField(base.Object, "spec", "nodeSelector")
		}

		const noLastApplied = ""
		patched, err := applyClientSide(base, file, noLastApplied)
		if err != nil {
			return nil, err
		}
		return []*object{patched}, nil
	}

	// Compute the result of a client-side apply. If the annotation is missing, that result keeps every omitted field.
	lastApplied := stored.GetAnnotations()[corev1.LastAppliedConfigAnnotation]
	byClient, err := applyClientSide(stored, file, lastApplied)
	if err != nil {
		return nil, err
	}
	wasAppliedClientSide := lastApplied != ""
	if !wasAppliedClientSide && len(stored.GetManagedFields()) == 0 {
		return resultsWithoutOwners(byClient, file), nil
	}

	// Add the result of a server-side apply by each manager that may have written the manifest.
	managers, unrelated := findManagers(stored, file)
	var results []*object
	if len(managers) == 0 && !wasAppliedClientSide {
		// No manager owns any field of the manifest. Most likely nobody has applied it before, and it
		// removes nothing. But it may also come from one of the unrelated managers, and omit every
		// field that this manager owns.
		results = []*object{byClient}
		managers = unrelated
	}
	for _, manager := range managers {
		byServer, err := applyServerSide(stored, file, manager)
		if err != nil { // for example, the cluster has fields that our schema lacks
			return resultsWithoutOwners(byClient, file), nil
		}
		results = append(results, byServer)
	}
	if wasAppliedClientSide {
		results = append(results, byClient)
	}
	return results, nil
}

// restoreServerFields puts back what an update cannot change, and the defaults that the API server would add again.
//
// It ignores the errors of SetNestedField and SetNestedMap. They occur only if the manifest is malformed, and
// that is reported later, when the result is decoded.
func restoreServerFields(result, stored *object) {
	result.SetUID(stored.GetUID())
	kind := result.GroupVersionKind().GroupKind()

	// An update does not change the status. A Node manifest with a status is taken to describe new capacity.
	describesCapacity := kind == state.Node && result.Object["status"] != nil
	if stored.Object["status"] != nil && !describesCapacity {
		result.Object["status"] = stored.Object["status"]
	}

	// The API server labels each Namespace with its name.
	if kind == state.Namespace && stored.GetLabels()[corev1.LabelMetadataName] != "" {
		_ = unstructured.SetNestedField(result.Object, result.GetName(), "metadata", "labels", corev1.LabelMetadataName)
	}

	// The volume controller maintains the claimRef, unless the manifest names another claim.
	claim, isBound, _ := unstructured.NestedMap(stored.Object, "spec", "claimRef")
	if kind == state.PersistentVolume && isBound {
		written, _, _ := unstructured.NestedString(result.Object, "spec", "claimRef", "name")
		if written == "" || written == claim["name"] {
			_ = unstructured.SetNestedMap(result.Object, claim, "spec", "claimRef")
		}
	}

	// Keep the stored Pod template if the new one differs only by its defaults. For a kind without a template,
	// the path is "", so hasTemplate is false.
	path := strings.Split(workload.Path(kind), ".")
	before, hasTemplate, _ := unstructured.NestedFieldNoCopy(stored.Object, path...)
	after, _, _ := unstructured.NestedFieldNoCopy(result.Object, path...)
	keepsTemplate := hasTemplate && podmodel.SameTemplate(encode(after), encode(before))
	if keepsTemplate {
		_ = unstructured.SetNestedField(result.Object, before, path...)
	}

	// The deadline that the last rollout of a Deployment has exceeded says nothing about a new template or strategy.
	oldStrategy, _, _ := unstructured.NestedFieldNoCopy(stored.Object, "spec", "strategy")
	strategy, hasStrategy, _ := unstructured.NestedFieldNoCopy(result.Object, "spec", "strategy")
	keepsRollout := keepsTemplate && (!hasStrategy || reflect.DeepEqual(strategy, oldStrategy))
	if status, hasStatus, _ := unstructured.NestedMap(result.Object, "status"); hasStatus && hasTemplate && kind.Kind == "Deployment" && !keepsRollout {
		delete(status, "conditions") // status is a copy
		result.Object["status"] = status
	}
}

// encode returns the JSON of a value that was decoded from JSON, which cannot fail.
func encode(value any) []byte {
	text, _ := json.Marshal(value)
	return text
}
