package nodeset

// Subset checks whether every node of inner is in outer, and returns an example node if not. Inside
// and Outside are always correct. Unproven means that Budget was not enough. The same sets always
// produce the same result and witness.
//
// Compile outer in advance with Union or Compile. Otherwise Subset compiles it on every call,
// outside Budget. Subset does not allocate if outer is compiled and inner's labels contain all
// pairs of one of its terms.
func Subset(inner, outer Set) Answer {
	a := NewAllowance(1)
	return a.Subset(inner, outer)
}

// Allowance is a step limit shared by several subset checks. Each check is still limited to Budget.
// The zero Allowance can prove only the cases that need no search.
type Allowance struct{ left int }

// NewAllowance returns an Allowance of answers times Budget steps.
func NewAllowance(answers int) Allowance { return Allowance{answers * Budget} }

// Subset is like the function Subset, but charges the work to the allowance. It also returns
// Unproven if the allowance is used up.
func (a *Allowance) Subset(inner, outer Set) Answer {
	within := outer.Compile().union
	if inner.union == nil && within.literals.contain(inner.labels) {
		return Inside{}
	}
	if a.left <= 0 {
		return Unproven{}
	}
	had := min(a.left, Budget)
	m := &meter{left: had}
	answer := decideSubset(inner, within, m)
	a.left -= had - max(m.left, 0)
	return answer
}

func decideSubset(inner Set, outer *union, m *meter) Answer {
	s := newSearch(outer, m)
	for t := range inner.terms(m) {
		s.searchTerm(t)
		if m.exhausted() || s.best == 0 {
			break
		}
	}
	switch {
	case s.witness == nil && m.exhausted():
		return Unproven{}
	case s.witness == nil:
		return Inside{}
	case m.exhausted():
		s.shrink(&meter{left: Budget / 4})
	}
	return Outside{Witness: *s.witness}
}
