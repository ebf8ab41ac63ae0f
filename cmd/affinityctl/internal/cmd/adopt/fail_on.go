package adopt

import (
	"slices"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
)

// matches reports whether the namespace has a finding that --fail-on selects. Beyond those of an audit, that
// includes the findings that stop only an adoption.
func (r *Report) matches(f *cmdutil.FailOn) bool {
	isSelected := func(c scan.Conclusion) bool {
		stopsAdoption := r.stopsPods(c) || isRisk(c)
		return stopsAdoption && f.Selects(c)
	}
	return f.Matches(&r.Audit.Summary) || r.hasProblem(isSelected)
}

// matches reports whether the undo has a finding that --fail-on selects.
func (r *UndoReport) matches(f *cmdutil.FailOn) bool {
	if len(r.MayLackRoom) > 0 && f.Has("capacity") {
		return true
	}
	if len(r.NotRendered) > 0 && f.Has("unknown") {
		return true
	}
	if r.Blocking != nil && f.Matches(&r.Blocking.Summary) {
		return true
	}
	return slices.ContainsFunc(r.harmedEntries(), func(e entry) bool { return f.Selects(e.points...) })
}
