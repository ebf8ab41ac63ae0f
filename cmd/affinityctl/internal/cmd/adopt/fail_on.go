package adopt

import (
	"slices"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// matches reports whether the namespace has a finding that --fail-on selects. Beyond those of an audit, that
// includes the findings that stop only an adoption.
func (a *Report) matches(f *cmdutil.FailOn) bool {
	isSelected := func(c audit.Conclusion) bool {
		stopsAdoption := a.stopsPods(c) || isRisk(c)
		return stopsAdoption && f.Selects(c)
	}
	return f.Matches(&a.Audit.Summary) || a.hasProblem(isSelected)
}

func (r *UndoReport) matches(f *cmdutil.FailOn) bool {
	if r.Blocking != nil && f.Matches(&r.Blocking.Summary) {
		return true
	}
	return slices.ContainsFunc(r.strandedEntries(), func(e entry) bool { return f.Selects(e.points...) })
}
