package workload

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// This file follows field paths in the JSON of an object. A path is a list of field names joined by dots,
// such as spec.pools[].template. "[]" after a name selects every element of a list, and "*" selects every field
// of an object. In firstPresent, a path that starts with "/" is relative to the root of the object.

// location is a JSON value and its path within an object. If the value is nil, it is absent and
// the path shows where it would be.
type location struct {
	path  string
	value jsontext.Value
}

// text returns the JSON value, or "null" if it is absent.
func (p location) text() string {
	if p.value == nil {
		return "null"
	}
	return string(p.value)
}

// child extends the path for use in messages. It does not look up a value.
func (p location) child(path string) location {
	if path == "" {
		return p
	}
	return location{path: strings.TrimPrefix(p.path+"."+path, ".")}
}

// firstPresent returns the first of the paths that exists. If none does, it returns the absent
// location of the last path, or the zero location if there are no paths.
func (p location) firstPresent(root location, paths []string) (location, *PathError) {
	var last location
	for _, path := range paths {
		from := p
		if absolute, ok := strings.CutPrefix(path, "/"); ok {
			from = root
			path = absolute
		}

		found, err := from.findAll(path)
		if err != nil {
			return location{}, err
		}
		if len(found) > 0 {
			return found[0], nil
		}
		last = from.child(path)
	}
	return last, nil
}

// findAll returns every value that matches the path, in order.
func (p location) findAll(path string) ([]location, *PathError) {
	places := []location{p}
	if path == "" {
		return places, nil
	}

	for segment := range strings.SplitSeq(path, ".") {
		var next []location
		for _, each := range places {
			if each.value == nil {
				continue
			}
			found, err := each.step(segment)
			if err != nil {
				return nil, err
			}
			next = append(next, found...)
		}
		places = next
	}
	return places, nil
}

// step returns the values that match one path segment.
func (p location) step(segment string) ([]location, *PathError) {
	name, isList := strings.CutSuffix(segment, "[]")
	var fields map[string]jsontext.Value
	if err := json.Unmarshal(p.value, &fields); err != nil {
		return nil, &PathError{Path: p.path, What: "is not an object"}
	}

	if name == "*" {
		var all []location
		for _, field := range slices.Sorted(maps.Keys(fields)) {
			all = append(all, ifPresent(p.child(field).path, fields[field])...)
		}
		return all, nil
	}

	found := ifPresent(p.child(name).path, fields[name])
	if !isList || len(found) == 0 {
		return found, nil
	}
	return found[0].elements()
}

// elements returns the non-null elements of a list.
func (p location) elements() ([]location, *PathError) {
	var elements []jsontext.Value
	if err := json.Unmarshal(p.value, &elements); err != nil {
		return nil, &PathError{Path: p.path, What: "is not a list"}
	}
	var all []location
	for i, element := range elements {
		all = append(all, ifPresent(p.path+"["+strconv.Itoa(i)+"]", element)...)
	}
	return all, nil
}

// ifPresent returns the location as a one-element slice, or nil if the value is absent or null.
func ifPresent(path string, value jsontext.Value) []location {
	const nullKind = 'n'
	if value == nil || value.Kind() == nullKind {
		return nil
	}
	return []location{{path: path, value: value}}
}
