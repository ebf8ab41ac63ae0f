package impact

import (
	"slices"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// Report is the result of the impact command.
type Report struct {
	*audit.ImpactReport
	// Conclusions has one entry for each workload and release of the Changes, the worst first.
	Conclusions []conclusion.Workload `json:"conclusions,omitempty"`
}

func newReport(predicted *audit.ImpactReport) *Report {
	report := &Report{ImpactReport: predicted}
	for _, affected := range conclusion.OfChange(predicted) {
		report.Conclusions = append(report.Conclusions, affected.Workload)
	}
	return report
}

// fails reports whether the report has a finding that --fail-on selects.
func (r Report) fails(on cmdutil.FailOn) bool {
	if len(r.Rejected) > 0 && on.Has("denied") {
		return true
	}
	if len(r.Notes) > 0 && on.Has("unknown") { // the report is incomplete
		return true
	}
	return slices.ContainsFunc(r.Changes, func(c audit.ImpactChange) bool { return on.Selects(c.Conclusions()...) })
}
