package state

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/suggest"
)

// This file suggests the field that a user probably meant when a manifest has an unknown field.

// maxEditDistance is the most edits by which a suggested field may differ from the unknown one.
const maxEditDistance = 2

// suggestField returns the known field that is closest to the unknown field at path, or "" if none
// is close.
func suggestField(into any, path string) string {
	above, name := "", path
	if at := strings.LastIndexByte(path, '.'); at >= 0 {
		above, name = path[:at], path[at+1:]
	}
	return suggest.Closest(name, fieldNamesAt(reflect.TypeOf(into), above), maxEditDistance)
}

// fieldNamesAt returns the sorted JSON field names of the type at path.
func fieldNamesAt(of reflect.Type, path string) []string {
	for step := range strings.SplitSeq(path, ".") {
		name, _, _ := strings.Cut(step, "[")
		if name == "" {
			continue
		}
		next, ok := jsonFields(of)[name]
		if !ok {
			return nil
		}
		of = next
	}
	return slices.Sorted(maps.Keys(jsonFields(of)))
}

// jsonFields returns the types of a struct's fields by JSON name, including embedded structs. It
// looks through pointers and slices.
func jsonFields(of reflect.Type) map[string]reflect.Type {
	for of.Kind() == reflect.Pointer || of.Kind() == reflect.Slice {
		of = of.Elem()
	}
	found := map[string]reflect.Type{}
	if of.Kind() != reflect.Struct {
		return found
	}
	for field := range of.Fields() {
		name, options, _ := strings.Cut(field.Tag.Get("json"), ",")
		if field.Anonymous && (name == "" || options == "inline") {
			maps.Copy(found, jsonFields(field.Type))
			continue
		}
		if field.IsExported() && name != "" && name != "-" {
			found[name] = field.Type
		}
	}
	return found
}
