package correction

import (
	"slices"

	"github.com/cozystack/affinityclass/webhook/fix"
)

// Order returns the fixes of a change that is not applied yet. The Correction is first, if it has a step. The fixes that
// accept the change follow, except those that would only repeat one of its steps. Without a Correction, fix.Order decides.
func (c *Correction) Order(fixes []fix.Fix) (ordered []fix.Fix) {
	fixes = slices.DeleteFunc(slices.Clone(fixes), func(f fix.Fix) bool {
		isRepeat := slices.ContainsFunc(c.steps, func(s step) bool { return kinds[s.kind].repeats == f.Kind })
		return isRepeat || f.Kind == fix.StayInside
	})
	if c.IsEmpty() {
		fixes = fix.Order(fixes)
	} else {
		ordered = append(ordered, c.Fix())
	}

	for _, f := range fixes {
		if !c.IsEmpty() || fix.Widens(f) {
			f = fix.IfIntended(f)
		}
		ordered = append(ordered, f)
	}
	return ordered
}
