package cluster

import (
	"iter"
	"slices"
	"strings"
)

// labelSet encodes labels in one string, which takes a third of the memory of a map. Pairs are
// sorted by key, and each key and value ends with a NUL byte. Equal sets have equal encodings. It
// implements labels.Labels.
type labelSet string

func newLabelSet(of map[string]string) labelSet {
	keys, text := make([]string, 0, 16), make([]byte, 0, 512) // large enough to stay on the stack for most Pods
	for key := range of {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	for _, key := range keys {
		text = append(append(text, key...), 0)
		text = append(append(text, of[key]...), 0)
	}
	return labelSet(text)
}

// Lookup returns a label's value and whether the label exists.
func (l labelSet) Lookup(key string) (string, bool) {
	for name, value := range l.all() {
		if name == key {
			return value, true
		}
	}
	return "", false
}

// all yields the keys and their values.
func (l labelSet) all() iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for rest := string(l); rest != ""; {
			var key, value string
			key, rest, _ = strings.Cut(rest, "\x00")
			value, rest, _ = strings.Cut(rest, "\x00")
			if !yield(key, value) {
				return
			}
		}
	}
}

// Has reports whether the label exists.
func (l labelSet) Has(key string) bool {
	_, ok := l.Lookup(key)
	return ok
}

// Get returns a label's value, or "" if it does not exist.
func (l labelSet) Get(key string) string {
	value, _ := l.Lookup(key)
	return value
}

// LookSteps returns the factor by which these labels multiply a selector's cost in steps, the unit of the
// work limit (see Overlay.Spend). Lookup scans the whole string, so the cost grows with its length.
func (l labelSet) LookSteps() int { return 2 + len(l)/256 }
