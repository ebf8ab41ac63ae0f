package compare

import (
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// offerConversion puts the removal of a hand-written copy of the workload's class first, if the change edits that class.
// It takes the place of any other removal of a constraint.
func (d *corrector) offerConversion() {
	old, errBefore := d.before.policies.Class(d.was.class)
	edited, errAfter := d.after.policies.Class(d.was.class)
	keepsClass := errBefore == nil && errAfter == nil && d.is.class == d.was.class
	stopsPods := d.results.HasAny(diagnose.ResultDenied, diagnose.ResultPending, diagnose.ResultTolerated)
	if !keepsClass || !stopsPods || d.is.adviser == nil || encodeSelector(old) == encodeSelector(edited) {
		return
	}

	conversion := d.is.adviser.OnEditedClass(old, edited)
	if conversion == nil {
		return
	}
	for _, c := range d.changes {
		others := slices.DeleteFunc(slices.Clone(c.Fixes), func(f fix.Fix) bool { return f.Kind == fix.RemoveConstraint || f.Kind == fix.StayInside })
		c.Fixes = slices.Concat(conversion, others)
	}
}
