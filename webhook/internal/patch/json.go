package patch

import (
	"maps"
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// Below a path of this many bytes or keys, a value is replaced as a whole. Each level decodes
// everything below it again, and each operation repeats the path.
const maxPathLength, maxPathDepth = 256, 24

// JSON returns the patch operations that turn one JSON value into another.
func JSON(path string, before, after jsontext.Value) []Op {
	switch {
	case len(before) == 0 && len(after) == 0 || string(before) == string(after):
		return nil
	case len(after) == 0:
		return []Op{{Op: "remove", Path: path}}
	case len(before) == 0 || before.Kind() != '{' || after.Kind() != '{':
		if SameJSON(before, after) && IsEmpty(before) == IsEmpty(after) && len(before) > 0 {
			return nil
		}
		return []Op{{Op: "add", Path: path, Value: after}}
	}
	old, was := bounded.Fields(before)
	updated, is := bounded.Fields(after)
	if !was || !is || len(path) > maxPathLength || strings.Count(path, "/") > maxPathDepth {
		return []Op{{Op: "add", Path: path, Value: after}}
	}
	all := maps.Clone(old)
	maps.Copy(all, updated)
	var ops []Op
	for _, key := range slices.Sorted(maps.Keys(all)) {
		ops = append(ops, JSON(Pointer(path, key), old[key], updated[key])...)
	}
	return ops
}

// IsEmpty reports whether a JSON value is absent or null.
func IsEmpty(value jsontext.Value) bool { return len(value) == 0 || value.Kind() == 'n' }

// SameJSON reports whether two JSON values are equal, ignoring formatting and key order.
func SameJSON(a, b jsontext.Value) bool {
	if IsEmpty(a) || IsEmpty(b) {
		return IsEmpty(a) == IsEmpty(b)
	}
	return bounded.Canonical(a) == bounded.Canonical(b)
}
