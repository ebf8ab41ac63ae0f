package correction

import (
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/webhook/fix"
)

// Order returns the Correction, followed by the fixes that accept the change.
func (c *Correction) Order(fixes []fix.Fix) []fix.Fix {
	ordered := []fix.Fix{c.Fix()}
	for _, f := range fixes {
		if !slices.ContainsFunc(c.steps, func(s step) bool { return kinds[s.kind].repeats == f.Kind }) {
			ordered = append(ordered, IfIntended(f))
		}
	}
	return ordered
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
