package state

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/lineage/typo"
)

// This file suggests the field that a user probably meant when a manifest has an unknown field.

// maxEditDistance is the most edits by which a suggested field may differ from the unknown one.
const maxEditDistance = 2

// suggestField returns the known field that is closest to the unknown field at path, or "" if none
// is close. into is the value into which the manifest was decoded.
func suggestField(into any, path string) string {
	parent, name := "", path
	if at := strings.LastIndexByte(path, '.'); at >= 0 {
		parent, name = path[:at], path[at+1:]
	}
	return typo.Closest(name, fieldNamesAt(reflect.TypeOf(into), parent), maxEditDistance)
}

// fieldNamesAt returns the sorted JSON field names of the type at path.
func fieldNamesAt(t reflect.Type, path string) []string {
	for step := range strings.SplitSeq(path, ".") {
		name, _, _ := strings.Cut(step, "[") // drop a list index
		if name == "" {
			continue // an empty path is the top level
		}
		next, ok := jsonFields(t)[name]
		if !ok {
			return nil
		}
		t = next
	}
	return slices.Sorted(maps.Keys(jsonFields(t)))
}

// jsonFields returns the types of a struct's fields by JSON name, including embedded structs. It
// looks through pointers and slices.
func jsonFields(t reflect.Type) map[string]reflect.Type {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}

	found := map[string]reflect.Type{}
	if t.Kind() != reflect.Struct {
		return found
	}
	for field := range t.Fields() {
		name, options, _ := strings.Cut(field.Tag.Get("json"), ",")
		inlined := name == "" || options == "inline"
		if field.Anonymous && inlined {
			maps.Copy(found, jsonFields(field.Type))
			continue
		}
		if field.IsExported() && name != "" && name != "-" {
			found[name] = field.Type
		}
	}
	return found
}
