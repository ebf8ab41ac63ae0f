package correction

import (
	"slices"

	"github.com/cozystack/affinityclass/webhook/fix"
)

// Order returns the fixes of a change that is not applied yet. The Correction is first, because it keeps everything that
// was decided. The fixes that accept the change follow, except those that would only repeat one of its steps.
//
// Without a Correction, fix.Order decides. If all fixes widen access, the Correction gets the step that withdraws the change.
func (c *Correction) Order(fixes []fix.Fix) (ordered []fix.Fix) {
	if c.IsEmpty() {
		fixes = fix.Order(fixes)
		if len(fixes) > 0 && fixes[0].Kind == fix.StayInside {
			c.Add(skipChange, "this change")
		}
	}
	if !c.IsEmpty() {
		ordered = append(ordered, c.Fix())
	}

	for _, f := range fixes {
		isRepeat := slices.ContainsFunc(c.steps, func(s step) bool { return kinds[s.kind].repeats == f.Kind })
		if isRepeat || f.Kind == fix.StayInside {
			continue
		}
		if !c.IsEmpty() || fix.Widens(f) {
			f = fix.IfIntended(f)
		}
		ordered = append(ordered, f)
	}
	return ordered
}
