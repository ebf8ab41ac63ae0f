package apply

import (
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured/unstructuredscheme"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/managedfields"
	"k8s.io/client-go/applyconfigurations"
	"k8s.io/client-go/kubernetes/scheme"
)

// This file predicts a server-side apply. The result depends on the field manager, because an apply removes the
// fields that the same manager set before and now omits. A manifest does not name its manager, so findManagers
// guesses from the stored managedFields, and possibleResults calls applyServerSide for each guess.

// removesOmittedFields reports whether a field manager removes the fields that its next manifest omits. Helm does
// so without server-side apply too, because it keeps the previous manifest in its release.
func removesOmittedFields(entry *metav1.ManagedFieldsEntry) bool {
	isHelm := entry.Manager == "helm" || entry.Manager == "helm-controller"
	return entry.Subresource == "" && (entry.Operation == metav1.ManagedFieldsOperationApply || isHelm)
}

// findManagers returns the field managers that may apply a manifest. The related ones own some of its fields, and
// the one that owns the most comes first. The unrelated ones own none.
func findManagers(stored, file *object) (related, unrelated []string) {
	owned := map[string]int{}
	for _, entry := range stored.GetManagedFields() {
		if removesOmittedFields(&entry) {
			owned[entry.Manager] += countOwned(fieldsOf(&entry), file.Object)
		}
	}

	for _, manager := range slices.Sorted(maps.Keys(owned)) {
		if owned[manager] > 0 {
			related = append(related, manager)
		} else {
			unrelated = append(unrelated, manager)
		}
	}
	slices.SortStableFunc(related, func(a, b string) int { return owned[b] - owned[a] })
	return related, unrelated
}

func fieldsOf(entry *metav1.ManagedFieldsEntry) (fields map[string]any) {
	_ = json.Unmarshal(encode(entry.FieldsV1), &fields) // an invalid entry owns nothing
	return fields
}

// countOwned counts the scalars and lists of a value that are in a set of managed fields. In such a set,
// the key "f:NAME" stands for the field NAME.
func countOwned(fields map[string]any, value any) (count int) {
	content, isMap := value.(map[string]any)
	if !isMap {
		return 1
	}
	for name, child := range content {
		if below, isOwned := fields["f:"+name].(map[string]any); isOwned && child != nil {
			count += countOwned(below, child)
		}
	}
	return count
}

// applyServerSide does what the API server does for kubectl apply --server-side --force-conflicts. It uses
// FieldManager.Apply of k8s.io/apimachinery v0.37.
func applyServerSide(stored, file *object, manager string) (*object, error) {
	kind := file.GroupVersionKind()
	isBuiltIn := scheme.Scheme.Recognizes(kind)
	types := managedfields.NewDeducedTypeConverter()
	if isBuiltIn {
		types = applyconfigurations.NewTypeConverter(scheme.Scheme)
	}

	// Only an Apply entry loses the fields that a manifest omits, so mark Helm's updates as such.
	entries := stored.GetManagedFields()
	for i := range entries {
		entry := &entries[i]
		if entry.Manager == manager && removesOmittedFields(entry) {
			entry.Operation = metav1.ManagedFieldsOperationApply
		}
		if !isBuiltIn {
			rewritten := forDeducedSchema(fieldsOf(entry), stored.Object)
			if err := json.Unmarshal(encode(rewritten), &entry.FieldsV1); err != nil {
				return nil, err
			}
		}
	}
	live := stored.DeepCopy()
	live.SetManagedFields(entries)

	applied := file.DeepCopy()
	for _, section := range []string{"labels", "annotations"} {
		removeNullKeys(live, applied, section)
	}

	const noSubresource = ""
	fieldManager, err := managedfields.NewDefaultCRDFieldManager(types, sameVersion{}, unstructuredscheme.NewUnstructuredDefaulter(),
		unstructuredscheme.NewUnstructuredCreator(), kind, kind.GroupVersion(), noSubresource, nil)
	if err != nil {
		return nil, err
	}
	const forceConflicts = true
	merged, err := fieldManager.Apply(live, applied, manager, forceConflicts)
	if err != nil {
		return nil, err
	}
	result := &object{}
	return result, result.UnmarshalJSON(encode(merged))
}

// removeNullKeys lets a null remove a label or annotation of any manager, as it does in a client-side apply.
func removeNullKeys(live, applied *object, section string) {
	field, _, _ := unstructured.NestedFieldNoCopy(applied.Object, "metadata", section)
	values, _ := field.(map[string]any)
	for key, value := range values {
		if value == nil {
			delete(values, key)
			unstructured.RemoveNestedField(live.Object, "metadata", section, key)
		}
	}
}

// forDeducedSchema rewrites the managed fields of a custom resource, whose own schema we do not read. In a deduced
// schema, a list is owned as a whole and a map is owned key by key. In managed fields, "f:NAME" stands for a
// field, and "." for the map itself. For example, {"f:ports": {"k:{...}": {}}}, which owns one element of a
// list, becomes {"f:ports": {}, ".": {}}, which owns the whole list.
func forDeducedSchema(fields map[string]any, value any) map[string]any {
	content, _ := value.(map[string]any)
	rewritten := map[string]any{}
	if len(fields) == 0 { // the manager owns the whole value
		for name, child := range content {
			rewritten["f:"+name] = forDeducedSchema(nil, child)
		}
	}

	for key, child := range fields {
		if name, isField := strings.CutPrefix(key, "f:"); isField {
			below, _ := child.(map[string]any)
			rewritten[key] = forDeducedSchema(below, content[name])
		}
	}
	if len(rewritten) > 0 {
		rewritten["."] = map[string]any{}
	}
	return rewritten
}

// sameVersion treats all API versions of a kind as equal. A field manager calls only ConvertToVersion.
type sameVersion struct{ runtime.ObjectConvertor }

func (sameVersion) ConvertToVersion(in runtime.Object, _ runtime.GroupVersioner) (runtime.Object, error) {
	return in, nil
}
