package nodeset

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Subset checks whether every node of inner is in outer. It returns Inside if so, and otherwise Outside
// with a witness, which is an example node. Both results are always correct. It returns Unproven if the
// search needs more than Budget steps. The same sets always produce the same result and witness.
//
// Compile outer in advance with Union or Compile. Otherwise Subset compiles it on every call, and
// that work does not count against Budget. Subset does not allocate if outer is compiled and inner's
// labels contain all pairs of one term of outer.
func Subset(inner, outer Set) Answer {
	a := NewAllowance(1)
	return a.Subset(inner, outer)
}

// Allowance is a step limit shared by several subset checks. Each check is still limited to Budget.
// The zero Allowance can prove only the cases that need no search.
type Allowance struct{ left int }

// NewAllowance returns an Allowance with a full Budget for each of the given number of checks.
func NewAllowance(checks int) Allowance { return Allowance{checks * Budget} }

// Subset is like the function Subset, but charges the work to the allowance. It also returns
// Unproven if the allowance is used up.
func (a *Allowance) Subset(inner, outer Set) Answer {
	compiled := outer.Compile().union
	// Fast path: the nodeSelector of inner alone implies a term of outer. This costs no steps.
	innerIsCompiled := inner.union != nil // its labels field is then unused
	if !innerIsCompiled && compiled.literals.contain(inner.labels) {
		return Inside{}
	}
	if a.left <= 0 {
		return Unproven{}
	}

	granted := min(a.left, Budget)
	m := &meter{left: granted}
	answer := decideSubset(inner, compiled, m)

	spent := granted - max(m.left, 0) // an exhausted meter is negative
	a.left -= spent
	return answer
}

// decideSubset searches each term of inner for a witness.
func decideSubset(inner Set, outer *union, m *meter) Answer {
	s := newSearch(outer, m)
	for t := range inner.terms(m) {
		s.searchTerm(t)
		hasSmallestWitness := s.best == 0 // best is the number of labels of the best witness so far
		if m.exhausted() || hasSmallestWitness {
			break
		}
	}

	switch {
	case s.witness == nil && m.exhausted():
		return Unproven{}
	case s.witness == nil:
		return Inside{}
	case m.exhausted(): // the witness is valid, but may not be the smallest
		s.shrink(&meter{left: Budget / 4})
	}
	return Outside{Witness: *s.witness}
}

// Answer is the result of a subset check: Inside, Outside or Unproven.
type Answer interface{ answer() }

// Inside means that every node of the inner set is in the outer set.
type Inside struct{}

// Outside means that the inner set has a node that is not in the outer set. Witness is an example.
type Outside struct{ Witness Witness }

// Unproven means that the check used up Budget before reaching a result.
type Unproven struct{}

func (Inside) answer()   {}
func (Outside) answer()  {}
func (Unproven) answer() {}

// Witness is an example node that is in the inner set but not in the outer set. It has the fewest
// labels possible. If Budget ran out during the search for a smaller one, up to a quarter of Budget
// more is spent on removing unnecessary labels.
type Witness struct {
	// Labels holds all labels of the node. They are valid, and there may be none.
	Labels map[string]string
	// Name is the node's name, or empty if any name will do.
	Name string
}

// maxShownLabels limits the labels that String prints. A Pod can require thousands.
const maxShownLabels = 32

// String returns key=value pairs sorted by key, preceded by metadata.name if the name matters. It
// returns "no labels" for an empty witness.
func (w Witness) String() string {
	var parts []string
	if w.Name != "" {
		parts = append(parts, nodeNameField+"="+w.Name)
	}
	for i, key := range slices.Sorted(maps.Keys(w.Labels)) {
		if i == maxShownLabels {
			return fmt.Sprintf("%s and %d more labels", strings.Join(parts, ", "), len(w.Labels)-i)
		}
		parts = append(parts, key+"="+w.Labels[key])
	}

	if len(parts) == 0 {
		return "no labels"
	}
	return strings.Join(parts, ", ")
}
