package apply

import (
	"reflect"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"
)

// bookkeeping has the fields that record how an object was written.
var bookkeeping = sets.New("metadata.managedFields", "metadata.creationTimestamp", "metadata.annotations."+corev1.LastAppliedConfigAnnotation)

// differences returns the paths at which two objects differ. An empty map equals an absent one.
func differences(a, b *object) []string { return differencesAt(a.Object, b.Object, "") }

// differencesAt compares the JSON values that two objects have at path.
func differencesAt(a, b any, path string) (paths []string) {
	if bookkeeping.Has(path) || reflect.DeepEqual(a, b) {
		return nil
	}
	if isScalarOrList(a) || isScalarOrList(b) {
		return []string{path}
	}

	aFields, _ := a.(map[string]any)
	bFields, _ := b.(map[string]any)
	for key := range sets.KeySet(aFields).Union(sets.KeySet(bFields)) {
		paths = append(paths, differencesAt(aFields[key], bFields[key], strings.TrimPrefix(path+"."+key, "."))...)
	}
	return paths
}

func isScalarOrList(value any) bool {
	_, isMap := value.(map[string]any)
	return value != nil && !isMap
}
