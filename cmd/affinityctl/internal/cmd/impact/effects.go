package impact

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change/regression"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan/correction"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// Effect is what a change does to the workloads that one entry of the text report covers. The web UI shows it as a row.
type Effect struct {
	Workloads []*regression.Affected // the first is the example
	Lines     []string               // the cause, the warnings, and what happens to running Pods
	Fixes     []fix.Fix
}

// Effects returns one Effect for each cause of harm, the worst first, and then one for each harmless result.
func (r Report) Effects() []Effect {
	harmed, unharmed := r.entries()
	groups := slices.Concat(output.GroupBy(harmed, (*entry).groupKey), output.GroupBy(unharmed, (*entry).harmlessKey))
	return output.MapSlice(groups, func(same []*entry) Effect { return group(same).effect() })
}

func (g group) effect() Effect {
	first := g[0]
	effect := Effect{Workloads: output.MapSlice(g, func(e *entry) *regression.Affected { return e.Affected })}
	switch {
	case !first.getsWorse():
		effect.Lines = compactLines([]string{cmp.Or(first.Worst.Effect, first.heading())})
	case len(g) == 1:
		effect.Lines, effect.Fixes = first.details(), first.Worst.Fixes
	default:
		effect.Lines = g.details()
		effect.Fixes = mergeFixes(g, func(e *entry) (correction.Correction, []fix.Fix) { return e.Worst.Correction, e.sharedFixes() }, fixesAlike)
	}
	effect.Lines = output.MapSlice(effect.Lines, sentence)
	return effect
}
