// Package patch builds the JSON patches with which the mutating webhooks respond.
package patch

import (
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/equality"
)

// Op is one operation of a JSON patch (RFC 6902).
type Op struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value,omitzero"` // an empty but non-nil value is kept
	// Key is the label or annotation that the operation changes. It is empty for other operations.
	Key string `json:"-"`
}

// Map returns the operations that bring the managed keys to their wanted values in a metadata map. field is "labels" or
// "annotations". A managed key that want lacks is removed. All other keys are left alone.
func Map(field string, have, want map[string]string, managed []string) []Op {
	path := "/metadata/" + field
	var ops []Op
	set := map[string]string{}
	for _, key := range managed {
		value, wanted := want[key]
		old, present := have[key]
		switch {
		case wanted && (!present || old != value):
			set[key] = value
		case !wanted && present:
			ops = append(ops, Op{Op: "remove", Path: Pointer(path, key), Key: key})
		}
	}

	// A JSON patch cannot add a key to a map that does not exist, so add the whole map. There was nothing to remove,
	// so ops is empty.
	if len(set) > 0 && have == nil {
		return []Op{{Op: "add", Path: path, Value: set}}
	}
	for _, key := range slices.Sorted(maps.Keys(set)) {
		ops = append(ops, Op{Op: "add", Path: Pointer(path, key), Value: set[key], Key: key})
	}
	return ops
}

// Pointer returns the JSON pointer of a key below parent.
func Pointer(parent, key string) string {
	return parent + "/" + pointerEscaper.Replace(key)
}

// pointerEscaper escapes a key for a JSON pointer (RFC 6901).
var pointerEscaper = strings.NewReplacer("~", "~0", "/", "~1")

// Append extends ops with the operations that add more to the list at path. have is the present content of that list.
// If it is empty, the list may not exist, so one operation creates it.
func Append[T any](ops []Op, path string, have, more []T) []Op {
	if len(more) > 0 && len(have) == 0 {
		return append(ops, Op{Op: "add", Path: path, Value: more})
	}
	for _, element := range more {
		ops = append(ops, Op{Op: "add", Path: path + "/-", Value: element})
	}
	return ops
}

// List appends the operations that turn one list into another. It appends to the list where that is
// enough, because replacing it would drop the fields that this version of the API types does not know.
func List[T any](ops []Op, path string, before, after []T) []Op {
	switch {
	case len(before) == 0:
		return Append(ops, path, before, after)
	case len(before) <= len(after) && equality.Semantic.DeepEqual(before, after[:len(before)]):
		return Append(ops, path, before, after[len(before):])
	case len(after) == 0:
		return append(ops, Op{Op: "remove", Path: path})
	}
	return append(ops, Op{Op: "add", Path: path, Value: after}) // "add" replaces an existing field
}
