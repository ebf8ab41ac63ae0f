package main

import (
	"go/ast"
	"go/types"
	"reflect"
	"slices"
	"strings"
)

// describeJSONKeys prints the JSON keys of each struct that has json tags on one line.
// Type names are left out, so structs can be renamed and moved.
func describeJSONKeys(p *project) ([]string, error) {
	var lines []string
	p.inspect(func(info *types.Info, n ast.Node) bool {
		if syntax, ok := n.(*ast.StructType); ok {
			if keys := jsonKeys(info.TypeOf(syntax)); len(keys) > 0 {
				slices.Sort(keys)
				lines = append(lines, strings.Join(slices.Compact(keys), " "))
			}
		}
		return true
	})
	return lines, nil
}

// jsonKeys returns the keys named in a struct's json tags, including those of the embedded
// structs that this module defines.
func jsonKeys(t types.Type) []string {
	if pointer, ok := t.(*types.Pointer); ok {
		t = pointer.Elem()
	}
	if named, ok := types.Unalias(t).(*types.Named); ok && !isOwn(named.Obj().Pkg()) {
		return nil
	}
	s, ok := t.Underlying().(*types.Struct)
	if !ok {
		return nil
	}
	var keys []string
	for i := range s.NumFields() {
		switch key, _, _ := strings.Cut(reflect.StructTag(s.Tag(i)).Get("json"), ","); {
		case key == "" && s.Field(i).Embedded():
			keys = append(keys, jsonKeys(s.Field(i).Type())...)
		case key != "" && key != "-":
			keys = append(keys, key)
		}
	}
	return keys
}

// findRemovedJSONKeys reports each released struct whose keys no current struct has together.
// It misses a removal from a small struct if some other struct has all of the same keys.
func findRemovedJSONKeys(released, current []string) ([]string, error) {
	var breaks []string
	for _, line := range released {
		fewestMissing := strings.Fields(line)
		for _, candidate := range current {
			keys := strings.Fields(candidate)
			missing := slices.DeleteFunc(strings.Fields(line), func(key string) bool { return slices.Contains(keys, key) })
			if len(missing) < len(fewestMissing) {
				fewestMissing = missing
			}
		}
		if len(fewestMissing) > 0 {
			breaks = append(breaks, line+"\tthe closest struct lacks "+strings.Join(fewestMissing, ", "))
		}
	}
	return breaks, nil
}
