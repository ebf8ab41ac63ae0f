package output

import (
	"reflect"
	"strings"
)

// unbreak has every text of a report stand on one line, so that the lines which people read are all
// of our making. It changes the report, which is about to be written for the last time.
func unbreak(v reflect.Value) {
	switch v.Kind() {
	case reflect.String:
		if v.CanSet() && strings.Contains(v.String(), "\n") {
			v.SetString(strings.ReplaceAll(v.String(), "\n", " "))
		}
	case reflect.Pointer, reflect.Interface:
		unbreak(v.Elem())
	case reflect.Slice:
		for i := range v.Len() {
			unbreak(v.Index(i))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if field := v.Type().Field(i); field.IsExported() || field.Anonymous {
				unbreak(v.Field(i))
			}
		}
	case reflect.Map:
		unbreakValues(v)
	default:
	}
}

func unbreakValues(of reflect.Value) {
	for key, value := range of.Seq2() {
		if text := value.String(); value.Kind() == reflect.String && strings.Contains(text, "\n") {
			of.SetMapIndex(key, reflect.ValueOf(strings.ReplaceAll(text, "\n", " ")).Convert(value.Type()))
		}
		unbreak(value)
	}
}
