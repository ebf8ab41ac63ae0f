package policy

import (
	"iter"

	iradix "github.com/hashicorp/go-immutable-radix/v2"
)

// immutableMap is an immutable map of names. One that differs in a name shares the rest with
// the one that it was made of, so a change costs no more in a large table than in a
// small one. The zero table is empty.
type immutableMap[V any] struct{ tree *iradix.Tree[V] }

func (t immutableMap[V]) get(name string) (V, bool) {
	if t.tree == nil {
		var none V
		return none, false
	}
	return t.tree.Get([]byte(name))
}

// with is the table in which the name stands for the value.
func (t immutableMap[V]) with(name string, value V) immutableMap[V] {
	if t.tree == nil {
		t.tree = iradix.New[V]()
	}
	next, _, _ := t.tree.Insert([]byte(name), value)
	return immutableMap[V]{next}
}

// without is the table that lacks the name; false when there is no such name.
func (t immutableMap[V]) without(name string) (immutableMap[V], bool) {
	if t.tree == nil {
		return t, false
	}
	next, _, found := t.tree.Delete([]byte(name))
	return immutableMap[V]{next}, found
}

// withPrefix are the names that begin so, with what they stand for, sorted by name.
func (t immutableMap[V]) withPrefix(prefix string) iter.Seq2[string, V] {
	return func(yield func(string, V) bool) {
		if t.tree == nil {
			return
		}
		t.tree.Root().WalkPrefix([]byte(prefix), func(name []byte, value V) bool { return !yield(string(name), value) })
	}
}

// names are those that begin so, sorted.
func (t immutableMap[V]) names(prefix string) []string {
	var names []string
	for name := range t.withPrefix(prefix) {
		names = append(names, name)
	}
	return names
}
