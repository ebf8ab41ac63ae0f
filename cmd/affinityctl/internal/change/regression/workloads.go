package regression

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/compare"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// Affected is a workload or release that a predicted change affects.
type Affected struct {
	// Workload has what the change makes worse. If nothing gets worse, it has the result after the change, which is
	// then at most a note.
	conclusion.Workload
	Changes []*compare.Change // of its Pods and templates
	Worst   *compare.Change   // a template, if no Pod does worse
}

// ByWorkload groups the changes of a report by workload, the worst first.
func ByWorkload(report *scan.ImpactReport) []*Affected {
	after := map[inventory.Object]scan.Conclusion{}
	if report.After != nil {
		for _, record := range report.After.Workloads {
			after[record.Object] = record.Conclusion
		}
	}

	var all []*Affected
	byObject := map[inventory.Object]*Affected{}
	for i := range report.Changes {
		change := &report.Changes[i]
		object := cmp.Or(change.Workload, change.Object)
		if byObject[object] == nil {
			byObject[object] = &Affected{Workload: conclusion.Workload{Object: object, Conclusion: asNote(after[object])}}
			all = append(all, byObject[object])
		}
		byObject[object].Changes = append(byObject[object].Changes, change)
	}

	for _, a := range all {
		a.Worst = scan.WorstChange(a.Changes)
		if regressions := scan.ConclusionsOf(a.Worst); regressions != nil {
			a.Conclusion = regressions[0]
		}
	}

	slices.SortStableFunc(all, func(a, b *Affected) int {
		return cmp.Or(a.Compare(b.Conclusion), cmp.Compare(a.Object.Namespace, b.Object.Namespace), cmp.Compare(a.Object.Name, b.Object.Name))
	})
	return all
}

// asNote turns a workload's conclusion after a change into a note without fixes. It is the starting value for an
// Affected, and stays if the change makes nothing worse.
func asNote(c scan.Conclusion) scan.Conclusion {
	// A workload that runs has no Severity. Neither has a release, for which c is the zero Conclusion.
	runs := c.Severity == ""
	if runs {
		return scan.Conclusion{Result: diagnose.ResultRuns}
	}
	return scan.Conclusion{Result: c.Result, Reason: c.Reason, Severity: diagnose.Note, Observed: c.Observed, Advice: advise.Advice{Problem: c.Problem}}
}

// CapacityWarning returns the warning that the change may leave the workload without room, unless the workload fails
// anyway. A violation outranks that warning, but blocks no Pod, so it must not hide it.
func (a *Affected) CapacityWarning() (warning scan.Conclusion, exists bool) {
	all := scan.ConclusionsOf(a.Worst)
	at := slices.IndexFunc(all, conclusion.MayLackRoom)
	if at < 0 || conclusion.Fails(all...) {
		return scan.Conclusion{}, false
	}
	return all[at], true
}

// Regressions returns what the change makes worse for any Pod or template of the workload, the worst first.
func (a *Affected) Regressions() (all []scan.Conclusion) {
	for _, change := range a.Changes {
		all = append(all, scan.ConclusionsOf(change)...)
	}
	slices.SortStableFunc(all, scan.Conclusion.Compare)
	return all
}
