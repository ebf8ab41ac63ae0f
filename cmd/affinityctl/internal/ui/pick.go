package ui

import (
	"cmp"
	"encoding"
	"encoding/json"
	"reflect"
	"strings"
)

// pick gives what a T reads of the JSON of a report. That of a large cluster has megabytes, of which
// a view reads little: so it is not written, and texts, their lists and their maps are the report's
// own, and not to be changed. What is empty is left out.
func pick[T any](report any) (T, error) {
	var into T
	err := picker(reflect.TypeFor[T](), reflect.TypeOf(report))(reflect.ValueOf(&into).Elem(), reflect.ValueOf(report))
	return into, err
}

type picking func(into, from reflect.Value) error

// picker fills a value of one type from one of another.
func picker(into, from reflect.Type) picking {
	some := pickerOfSome(into, from)
	return func(into, from reflect.Value) error {
		if kind := from.Kind(); kind == reflect.Pointer && from.IsNil() || (kind == reflect.Slice || kind == reflect.Map) && from.Len() == 0 {
			return nil
		}
		return some(into, from)
	}
}

func pickerOfSome(into, from reflect.Type) picking {
	switch alike := into.Kind() == from.Kind(); {
	case writesItself(from):
	case into.Kind() == reflect.Pointer:
		inner := picker(into.Elem(), from)
		return func(into, from reflect.Value) error {
			into.Set(reflect.New(into.Type().Elem()))
			return inner(into.Elem(), from)
		}
	case from.Kind() == reflect.Pointer:
		inner := picker(into, from.Elem())
		return func(into, from reflect.Value) error { return inner(into, from.Elem()) }
	case alike && into.Kind() == reflect.Struct:
		return pickerOfFields(into, from)
	case alike && into.Kind() == reflect.String:
		return func(into, from reflect.Value) error { into.SetString(from.String()); return nil }
	case into == from && into.Kind() == reflect.Slice: // who appends to it gets his own
		return func(into, from reflect.Value) error { into.Set(from.Slice3(0, from.Len(), from.Len())); return nil }
	case into == from:
		return func(into, from reflect.Value) error { into.Set(from); return nil }
	case alike && into.Kind() == reflect.Slice && into.Elem().Kind() != reflect.Uint8:
		return pickerOfItems(picker(into.Elem(), from.Elem()))
	}
	return written
}

func writesItself(t reflect.Type) bool {
	t = reflect.PointerTo(t)
	return t.Implements(reflect.TypeFor[json.Marshaler]()) || t.Implements(reflect.TypeFor[encoding.TextMarshaler]())
}

// written goes by the text.
func written(into, from reflect.Value) error {
	if from.CanAddr() {
		from = from.Addr()
	}
	text, err := json.Marshal(from.Interface())
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into.Addr().Interface())
}

func pickerOfItems(item picking) picking {
	return func(into, from reflect.Value) (err error) {
		into.Set(reflect.MakeSlice(into.Type(), from.Len(), from.Len()))
		for i := 0; i < from.Len() && err == nil; i++ {
			err = item(into.Index(i), from.Index(i))
		}
		return err
	}
}

func pickerOfFields(into, from reflect.Type) picking {
	var fields []picking
	there := fieldsOf(from)
	for name, wanted := range fieldsOf(into) {
		if found, ok := there[name]; ok {
			field := picker(wanted.Type, found.Type)
			fields = append(fields, func(into, from reflect.Value) error {
				if value, behindNil := from.FieldByIndexErr(found.Index); behindNil == nil {
					return field(into.FieldByIndex(wanted.Index), value)
				}
				return nil
			})
		}
	}
	return func(into, from reflect.Value) (err error) {
		for i := 0; i < len(fields) && err == nil; i++ {
			err = fields[i](into, from)
		}
		return err
	}
}

// fieldsOf are those that the JSON of a struct has, by their names in small letters.
func fieldsOf(t reflect.Type) map[string]reflect.StructField {
	found := map[string]reflect.StructField{}
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	for field := range t.Fields() {
		switch name, _, _ := strings.Cut(field.Tag.Get("json"), ","); {
		case field.Anonymous && name == "":
			for name, inner := range fieldsOf(field.Type) {
				if _, hidden := found[name]; !hidden {
					inner.Index = append([]int{field.Index[0]}, inner.Index...)
					found[name] = inner
				}
			}
		case field.IsExported():
			found[strings.ToLower(cmp.Or(name, field.Name))] = field
		}
	}
	return found
}
