package output

import (
	"reflect"
	"strings"
)

// removeNewlines replaces the newlines in every exported string of a report with spaces, for printers
// that join strings before they split them into lines. It modifies the report in place.
func removeNewlines(report any) {
	rewriteStrings(report, func(text string) string { return strings.ReplaceAll(text, "\n", " ") })
}

// rewriteStrings applies rewrite to every exported string of a report. It writes only the strings that change.
func rewriteStrings(report any, rewrite func(string) string) {
	stringRewriter{rewrite: rewrite, visited: map[any]bool{}}.visit(reflect.ValueOf(report))
}

type stringRewriter struct {
	rewrite func(string) string
	visited map[any]bool // ends the cycles in a report, such as that between a workload and its Pods
}

func (r stringRewriter) visit(v reflect.Value) {
	switch v.Kind() {
	case reflect.String:
		if text := r.rewrite(v.String()); v.CanSet() && text != v.String() {
			v.SetString(text)
		}
	case reflect.Pointer:
		key := [2]any{v.Type(), v.UnsafePointer()} // a struct and its first field share an address
		if !r.visited[key] {
			r.visited[key] = true
			r.visit(v.Elem())
		}
	case reflect.Interface:
		r.visit(v.Elem())
	case reflect.Slice:
		for i := range v.Len() {
			r.visit(v.Index(i))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if field := v.Type().Field(i); field.IsExported() || field.Anonymous {
				r.visit(v.Field(i))
			}
		}
	case reflect.Map:
		r.visitMap(v)
	default:
	}
}

// visitMap stores each changed string again, because the values of a map cannot be set in place.
func (r stringRewriter) visitMap(m reflect.Value) {
	for key, value := range m.Seq2() {
		if value.Kind() != reflect.String {
			r.visit(value)
		} else if text := r.rewrite(value.String()); text != value.String() {
			m.SetMapIndex(key, reflect.ValueOf(text).Convert(value.Type()))
		}
	}
}
