package correction

import (
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/webhook/fix"
)

// Order returns the Correction, followed by the fixes that accept the change. A fix that widens access is never
// first: if the Correction is empty then, Order gives it the step that withdraws the change.
func (c *Correction) Order(fixes []fix.Fix) (ordered []fix.Fix) {
	if c.IsEmpty() && len(fixes) > 0 && Widens(fixes[0]) {
		c.Add(skipChange, "this change")
	}
	if !c.IsEmpty() {
		ordered = append(ordered, c.Fix())
	}

	for _, f := range fixes {
		if slices.ContainsFunc(c.steps, func(s step) bool { return kinds[s.kind].repeats == f.Kind }) {
			continue
		}
		if !c.IsEmpty() || Widens(f) {
			f = IfIntended(f)
		}
		ordered = append(ordered, f)
	}
	return ordered
}

// Widens reports whether a fix is a grant, an allowed class, an exemption or exclusion, or the opt-out of a whole
// namespace from its default class.
func Widens(f fix.Fix) bool {
	optsOut := f.Kind == fix.Correct && f.Object.Kind == "Namespace" && f.Field == "metadata.annotations"
	return optsOut || f.Kind == fix.GrantClass || f.Kind == fix.AllowClass || f.Kind == fix.Exempt
}

// IfIntended words a fix so that it can follow a safer one.
func IfIntended(f fix.Fix) fix.Fix {
	if condition, hasCondition := strings.CutPrefix(f.Text, "if "); hasCondition {
		f.Text = "if you mean it and " + condition
	} else {
		f.Text = "if you mean it, " + f.Text
	}
	return f
}
