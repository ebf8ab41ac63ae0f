package nodeset

import (
	"iter"

	corev1 "k8s.io/api/core/v1"
)

// Set is a set of nodes. The zero Set contains all nodes. A Set is immutable and safe for
// concurrent use.
type Set struct {
	labels   map[string]string
	selector *corev1.NodeSelector
	union    *union // non-nil if compiled; the fields above are then unused
}

// Of returns the set of nodes that have all the labels and match one of the selector's terms. A nil
// selector matches every node. A selector without terms matches none.
//
// Of does no work: the Set refers to its arguments and reads them lazily. The caller must not
// modify them while the Set is in use.
func Of(labels map[string]string, selector *corev1.NodeSelector) Set {
	return Set{labels: labels, selector: selector}
}

// Union returns the compiled union of the sets, which is empty if there are none. The result keeps
// no reference to the sets' inputs. It can be reused as the outer (containing) set of many subset checks.
// Compilation has no work limit, so use it only for sets whose size is limited elsewhere.
func Union(sets ...Set) Set {
	var terms []term
	for _, s := range sets {
		for t := range s.terms(unmetered()) {
			terms = append(terms, t)
		}
	}
	return Set{union: compile(terms)}
}

// Compile returns the set in compiled form. It is equivalent to Union(s).
func (s Set) Compile() Set {
	if s.union != nil {
		return s
	}
	return Union(s)
}

// terms yields the satisfiable terms of the set, each combined with the set's labels. It stops early if m, the
// work limit, is exhausted.
func (s Set) terms(m *meter) iter.Seq[term] {
	return func(yield func(term) bool) {
		if s.union != nil {
			s.union.yield(yield)
			return
		}

		labelTerm, ok := parseNodeSelector(s.labels, m)
		if !ok { // a label is invalid and so matches no node, or m is exhausted
			return
		}
		if s.selector == nil {
			yield(labelTerm)
			return
		}

		for i := range s.selector.NodeSelectorTerms {
			if !m.spend(1) {
				return
			}
			t, satisfiable := parseTerm(&s.selector.NodeSelectorTerms[i], labelTerm, m)
			if satisfiable && !yield(t) {
				return
			}
		}
	}
}

// IsEmptyTerm reports whether a term has no requirement. Such a term matches no node.
func IsEmptyTerm(term corev1.NodeSelectorTerm) bool {
	return len(term.MatchExpressions) == 0 && len(term.MatchFields) == 0
}
