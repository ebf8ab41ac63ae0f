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

// JSON returns the patch operations that turn one JSON value into another. An empty value stands for an absent field.
func JSON(path string, before, after jsontext.Value) []Op {
	// An add also replaces a value that exists.
	replace := func() []Op { return []Op{{Op: "add", Path: path, Value: after}} }
	switch {
	case string(before) == string(after):
		return nil
	case len(after) == 0:
		return []Op{{Op: "remove", Path: path}}
	case len(before) == 0:
		return replace()
	}

	// Anything but two objects is compared as a whole.
	if before.Kind() != '{' || after.Kind() != '{' {
		if SameJSON(before, after) {
			return nil
		}
		return replace()
	}

	oldFields, oldIsValid := bounded.Fields(before)
	newFields, newIsValid := bounded.Fields(after)
	tooDeep := len(path) > maxPathLength || strings.Count(path, "/") > maxPathDepth
	if !oldIsValid || !newIsValid || tooDeep {
		return replace()
	}

	// Compare the objects key by key. Only the keys of all are used.
	all := maps.Clone(oldFields)
	maps.Copy(all, newFields)
	var ops []Op
	for _, key := range slices.Sorted(maps.Keys(all)) {
		ops = append(ops, JSON(Pointer(path, key), oldFields[key], newFields[key])...)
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
