package delivery

import (
	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// tree is an editable JSON value. It parses only the objects on the paths that are accessed, each
// once, and is encoded once at the end.
type tree struct {
	text    jsontext.Value   // the original value, or empty if it was absent; stale once changed is true
	fields  map[string]*tree // nil until parseFields
	changed bool             // a value at or below this one was set or removed
}

// parseFields parses the object's fields on first use. An absent or null value counts as an empty
// object. It returns false for any other non-object.
func (t *tree) parseFields() bool {
	if t.fields != nil {
		return true
	}
	fields, ok := objectFields(t.text)
	if !ok {
		return false
	}
	t.fields = make(map[string]*tree, len(fields))
	for name, value := range fields {
		t.fields[name] = &tree{text: value}
	}
	return true
}

// MarshalJSONTo encodes the value with its changes.
func (t *tree) MarshalJSONTo(to *jsontext.Encoder) error {
	if !t.changed {
		return to.WriteValue(t.text)
	}
	return json.MarshalEncode(to, t.fields)
}

// value returns the current JSON, or nil if the value was removed.
func (t *tree) value() jsontext.Value {
	if !t.changed {
		return t.text
	}
	return marshal(t)
}

// get returns the value at a path, or nil if it is absent. It returns false if the path leads
// through a non-object.
func (t *tree) get(steps []string) (jsontext.Value, bool) {
	for _, step := range steps {
		if !t.parseFields() {
			return nil, false
		}
		t = t.fields[step]
		if t == nil {
			return nil, true
		}
	}
	return t.value(), true
}

// set stores a value at a path, for which get must have returned true. It returns how many parent
// objects it created, and whether the outermost of them replaced a null. remove needs both to restore
// the original.
//
// For example, setting a.b.c in {"a": null} creates the objects a and b, and returns 2 and true.
func (t *tree) set(steps []string, leaf jsontext.Value) (created int, replacedNull bool) {
	if len(steps) == 0 {
		*t = tree{text: leaf}
		return 0, false
	}

	t.parseFields() // cannot fail, because get has accepted the path
	child := t.fields[steps[0]]
	if child == nil {
		child = &tree{}
		t.fields[steps[0]] = child
	}
	created, replacedNull = child.set(steps[1:], leaf)

	// If t was absent or null until now, it is the outermost created object so far.
	if !t.changed && isNull(t.text) {
		created++
		replacedNull = len(t.text) > 0 // an absent value has no text
	}
	t.changed = true
	return created, replacedNull
}

// remove deletes the value at a path, which must exist, and the parents that set created for it if
// they are now empty. created and replacedNull are the results of that call of set. remove reports whether
// t itself should be deleted.
func (t *tree) remove(steps []string, created int, replacedNull bool) bool {
	deleteChild := true
	if len(steps) > 1 {
		deleteChild = t.fields[steps[0]].remove(steps[1:], created, replacedNull)
	}
	if deleteChild {
		delete(t.fields, steps[0])
	}
	t.changed = true

	// The created objects are the last parents on the path, and t is len(steps) levels above the value.
	wasCreated := created >= len(steps)
	if len(t.fields) > 0 || !wasCreated {
		return false
	}

	isOutermost := created == len(steps)
	if isOutermost && replacedNull {
		*t = tree{text: jsontext.Value("null")}
		return false
	}
	*t = tree{}
	return true
}
