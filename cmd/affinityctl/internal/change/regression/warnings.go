package regression

import (
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/checks"
)

// findNewWarnings returns the warnings of package checks that the change adds. They are only advice, because they are
// about settings and not about a Pod that stops running. reported has the other findings.
func (c comparison) findNewWarnings(reported []Finding) (found []Finding) {
	// The severity is no part of the key, because a problem that becomes a warning is an improvement.
	type key struct {
		object        inventory.Object
		reason, class string
	}
	existed := map[key]bool{}
	for _, f := range slices.Concat(c.before.problems, c.before.warnings) {
		existed[key{f.Object, f.Reason, f.Class}] = true
	}

	for _, w := range c.after.warnings {
		isCovered := !w.isAboutClass() || c.after.isReported(w.Class)
		if !isCovered || existed[key{w.Object, w.Reason, w.Class}] || slices.ContainsFunc(reported, w.hasCauseIn) {
			continue
		}
		w.isAdvice = true
		found = append(found, w)
	}
	return found
}

// hasCauseIn reports whether another finding already shows the cause of a warning.
func (f *Finding) hasCauseIn(other Finding) bool {
	switch {
	case f.Reason == checks.ReasonOtherPlatformUntainted:
		return other.Reason == reasonNewPlatform
	case f.Reason == checks.ReasonClassNotFound && other.isAboutClass(): // the class is deleted
		return other.Class == f.Class
	}
	return !f.isAboutClass() && other.Object == f.Object // one entry is enough for a namespace
}
