package apply

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/sets"
)

// This file lists the fields of a custom resource that a change edits.

// Edit is a field that gets another value. A value is nil if the field is absent.
type Edit struct {
	Path          string // such as spec.pools[0].size
	before, after any
}

// OnlyAddsItems reports whether the field is a list that keeps all its items.
func (e Edit) OnlyAddsItems() bool {
	before, _ := e.before.([]any)
	after, isList := e.after.([]any)
	return isList && !slices.ContainsFunc(before, func(old any) bool {
		return !slices.ContainsFunc(after, func(item any) bool { return reflect.DeepEqual(item, old) })
	})
}

// Edits compares a stored custom resource with the result of Merge, apart from its status. Both must be valid JSON.
//
// Applying a manifest replaces each list, and the API server then adds the defaults of the items again. The schema is not
// read, so a single value that an item omits counts as a default, unless the previous manifest is known to have it.
func Edits(storedJSON, mergedJSON []byte) []Edit {
	var stored, merged, previous object
	_, _ = json.Unmarshal(storedJSON, &stored.Object), json.Unmarshal(mergedJSON, &merged.Object)
	_ = json.Unmarshal([]byte(stored.GetAnnotations()[corev1.LastAppliedConfigAnnotation]), &previous.Object) // it may be absent
	return editsAt("", stored.Object, merged.Object, previous.Object)
}

// editsAt compares the values at a path. previous is the value in the previous manifest, or nil.
func editsAt(path string, before, after, previous any) (edits []Edit) {
	if path == "status" || bookkeeping.Has(path) || reflect.DeepEqual(before, after) {
		return nil
	}

	beforeItems, wasList := before.([]any)
	afterItems, isList := after.([]any)
	isOmittedInItem := after == nil && previous == nil && strings.Contains(path, "[")
	switch {
	case (wasList || isList) && len(beforeItems)+len(afterItems) == 0: // an empty list equals an absent one
		return nil

	case wasList && isList && len(beforeItems) == len(afterItems):
		previousItems, _ := previous.([]any)
		previousItems = append(previousItems, make([]any, len(beforeItems))...) // it may be shorter
		for i := range beforeItems {
			edits = append(edits, editsAt(fmt.Sprintf("%s[%d]", path, i), beforeItems[i], afterItems[i], previousItems[i])...)
		}
		return edits

	case isOmittedInItem && isScalarOrList(before) && !wasList:
		return nil

	case isScalarOrList(before) || isScalarOrList(after):
		return []Edit{{path, before, after}}
	}

	beforeFields, _ := before.(map[string]any)
	afterFields, _ := after.(map[string]any)
	previousFields, _ := previous.(map[string]any)
	for _, key := range sets.List(sets.KeySet(beforeFields).Union(sets.KeySet(afterFields))) {
		edits = append(edits, editsAt(strings.TrimPrefix(path+"."+key, "."), beforeFields[key], afterFields[key], previousFields[key])...)
	}
	return edits
}
