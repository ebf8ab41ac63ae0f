package policy

import (
	"iter"

	iradix "github.com/hashicorp/go-immutable-radix/v2"
)

// immutableMap is a persistent map with string keys. An update returns a new map that shares the
// unchanged entries, so its cost does not grow with the size of the map. The zero value is empty.
type immutableMap[V any] struct{ tree *iradix.Tree[V] }

func (t immutableMap[V]) get(name string) (V, bool) {
	if t.tree == nil {
		var none V
		return none, false
	}
	return t.tree.Get([]byte(name))
}

// with returns a map in which name has the given value.
func (t immutableMap[V]) with(name string, value V) immutableMap[V] {
	if t.tree == nil {
		t.tree = iradix.New[V]()
	}
	next, _, _ := t.tree.Insert([]byte(name), value)
	return immutableMap[V]{next}
}

// without returns a map without name, and reports whether name was present.
func (t immutableMap[V]) without(name string) (immutableMap[V], bool) {
	if t.tree == nil {
		return t, false
	}
	next, _, found := t.tree.Delete([]byte(name))
	return immutableMap[V]{next}, found
}

// withPrefix iterates over the entries whose names start with prefix, in sorted order.
func (t immutableMap[V]) withPrefix(prefix string) iter.Seq2[string, V] {
	return func(yield func(string, V) bool) {
		if t.tree == nil {
			return
		}
		// WalkPrefix stops when its callback returns true, which is the opposite of yield.
		t.tree.Root().WalkPrefix([]byte(prefix), func(name []byte, value V) bool { return !yield(string(name), value) })
	}
}

// namesWithPrefix returns the sorted names that start with prefix.
func (t immutableMap[V]) namesWithPrefix(prefix string) []string {
	var names []string
	for name := range t.withPrefix(prefix) {
		names = append(names, name)
	}
	return names
}
