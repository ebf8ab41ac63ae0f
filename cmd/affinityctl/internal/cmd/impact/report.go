package impact

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// Report is the result of the impact command.
type Report struct {
	*audit.ImpactReport
	// Conclusions has one entry for each workload and release of the Changes, the worst first.
	Conclusions []conclusion.Workload `json:"conclusions,omitempty"`

	failOn cmdutil.FailOn
}

func newReport(predicted *audit.ImpactReport) *Report {
	report := &Report{ImpactReport: predicted}
	for _, affected := range conclusion.OfChange(predicted) {
		offerFailOn(affected)
		report.Conclusions = append(report.Conclusions, affected.Workload)
	}
	return report
}

// ifIntended starts a fix that follows a correction of the change.
const ifIntended = "if you mean it, "

func isCorrection(f fix.Fix) bool { return f.Kind == fix.CorrectChange }

// offerFailOn adds the fix that accepts the loss, if the only fix of a workload corrects the change.
func offerFailOn(a *conclusion.Affected) {
	if len(a.Fixes) != 1 || !isCorrection(a.Fixes[0]) {
		return
	}

	values := sets.New[string]()
	for _, c := range a.Regressions() {
		values.Insert(conclusion.FailOn(c)...)
	}
	flag := "--fail-on -" + strings.Join(sets.List(values), ",-")
	a.Fixes = append(a.Fixes, fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: ifIntended + "add " + flag + " to accept this for every workload"})
	a.Worst.Fixes = a.Fixes
}

// fails reports whether the report has a finding that --fail-on selects.
func (r Report) fails() bool {
	if len(r.Rejected) > 0 && r.failOn.Has("denied") {
		return true
	}
	if len(r.Notes) > 0 && r.failOn.Has("unknown") { // the report is incomplete
		return true
	}
	return slices.ContainsFunc(r.Changes, func(c audit.ImpactChange) bool { return r.failOn.Selects(c.Conclusions()...) })
}
