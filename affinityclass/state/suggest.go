package state

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/suggest"
)

// maxEditDistance is how many letters may be wrong in the name of a field that is still told
// apart from another.
const maxEditDistance = 2

// suggestField is the known field that stands where the path of an unknown one leads, and is
// spelled nearly like it; empty where there is none.
func suggestField(into any, path string) string {
	above, name := "", path
	if at := strings.LastIndexByte(path, '.'); at >= 0 {
		above, name = path[:at], path[at+1:]
	}
	return suggest.Closest(name, fieldNamesAt(reflect.TypeOf(into), above), maxEditDistance)
}

// fieldNamesAt are the names in JSON of the fields of the type that a path leads to.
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

// jsonFields are those of a struct, also through pointers and lists, with those of the
// structs embedded in it.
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
