package output

import (
	"reflect"
	"strings"
)

// removeNewlines replaces the newlines in every exported string of a report with spaces, for printers
// that join strings before they split them into lines. It modifies the report in place.
func removeNewlines(report any) { visitedPointers{}.removeNewlines(reflect.ValueOf(report)) }

// visitedPointers ends the cycles in a report, such as that between a workload and its Pods.
type visitedPointers map[any]bool

func (visited visitedPointers) removeNewlines(v reflect.Value) {
	switch v.Kind() {
	case reflect.String:
		if v.CanSet() && strings.Contains(v.String(), "\n") {
			v.SetString(strings.ReplaceAll(v.String(), "\n", " "))
		}
	case reflect.Pointer:
		key := [2]any{v.Type(), v.UnsafePointer()} // a struct and its first field share an address
		if !visited[key] {
			visited[key] = true
			visited.removeNewlines(v.Elem())
		}
	case reflect.Interface:
		visited.removeNewlines(v.Elem())
	case reflect.Slice:
		for i := range v.Len() {
			visited.removeNewlines(v.Index(i))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if field := v.Type().Field(i); field.IsExported() || field.Anonymous {
				visited.removeNewlines(v.Field(i))
			}
		}
	case reflect.Map:
		visited.removeNewlinesInMap(v)
	default:
	}
}

// removeNewlinesInMap stores each changed string again, because the values of a map cannot be set in place.
func (visited visitedPointers) removeNewlinesInMap(m reflect.Value) {
	for key, value := range m.Seq2() {
		if value.Kind() == reflect.String && strings.Contains(value.String(), "\n") {
			oneLine := strings.ReplaceAll(value.String(), "\n", " ")
			m.SetMapIndex(key, reflect.ValueOf(oneLine).Convert(value.Type()))
		}
		visited.removeNewlines(value)
	}
}
