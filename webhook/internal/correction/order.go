package correction

import (
	"slices"

	"github.com/cozystack/affinityclass/webhook/fix"
)

// Order returns the Correction, followed by the fixes that accept the change. A fix that widens access is never
// first: if the Correction is empty then, Order gives it the step that withdraws the change.
func (c *Correction) Order(fixes []fix.Fix) (ordered []fix.Fix) {
	if c.IsEmpty() && len(fixes) > 0 && fix.Widens(fixes[0]) {
		c.Add(skipChange, "this change")
	}
	if !c.IsEmpty() {
		ordered = append(ordered, c.Fix())
	}

	for _, f := range fixes {
		if slices.ContainsFunc(c.steps, func(s step) bool { return kinds[s.kind].repeats == f.Kind }) {
			continue
		}
		if !c.IsEmpty() || fix.Widens(f) {
			f = fix.IfIntended(f)
		}
		ordered = append(ordered, f)
	}
	return ordered
}
