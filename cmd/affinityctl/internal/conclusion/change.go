package conclusion

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/webhook/audit"
)

// Affected is a workload or release that a predicted change affects.
type Affected struct {
	// Workload has what the change makes worse. If nothing gets worse, it has the result after the change, which is
	// then at most a note.
	Workload
	Changes []*audit.ImpactChange // of its Pods and templates
	Worst   *audit.ImpactChange   // a template, if no Pod does worse
}

// OfChange groups the changes of a report by workload, the worst first.
func OfChange(report *audit.ImpactReport) []*Affected {
	after := map[audit.Object]audit.Conclusion{}
	if report.After != nil {
		for _, record := range report.After.Workloads {
			after[record.Object] = record.Conclusion
		}
	}

	var all []*Affected
	byObject := map[audit.Object]*Affected{}
	for i := range report.Changes {
		change := &report.Changes[i]
		object := cmp.Or(change.Workload, change.Object)
		if byObject[object] == nil {
			byObject[object] = &Affected{Workload: Workload{object, notCaused(after[object])}, Worst: change}
			all = append(all, byObject[object])
		}
		byObject[object].add(change)
	}

	slices.SortStableFunc(all, func(a, b *Affected) int {
		return cmp.Or(a.Compare(b.Conclusion), cmp.Compare(a.Object.Namespace, b.Object.Namespace), cmp.Compare(a.Object.Name, b.Object.Name))
	})
	return all
}

// notCaused turns a workload's conclusion after a change into a note without fixes. It is the starting value for an
// Affected, and stays if the change makes nothing worse. An empty Severity means that the workload runs. A release
// has no conclusion of its own, so it counts as running too.
func notCaused(c audit.Conclusion) audit.Conclusion {
	if c.Severity == "" {
		return audit.Conclusion{Result: audit.ResultRuns}
	}
	return audit.Conclusion{Result: c.Result, Reason: c.Reason, Severity: audit.SeverityNote, Observed: c.Observed, Advice: audit.Advice{Problem: c.Problem}}
}

// add records the change of a Pod or template, and makes it the worst one if it is.
func (a *Affected) add(change *audit.ImpactChange) {
	a.Changes = append(a.Changes, change)

	// Conclusions returns what the change makes worse, or nil. A change that makes nothing worse takes the present
	// conclusion, so that it can still win the tie below. It must not win if an earlier change has made the workload
	// worse (ByPolicy).
	own := a.Conclusion
	if caused := change.Conclusions(); caused != nil {
		own = caused[0]
	} else if a.ByPolicy {
		return
	}

	// A negative order means that own is worse. In a tie, a template (which has a Path) replaces a Pod.
	order := own.Compare(a.Conclusion)
	isFirstTemplate := change.Path != "" && a.Worst.Path == ""
	if order < 0 || (order == 0 && isFirstTemplate) {
		a.Conclusion = own
		a.Worst = change
	}
}

// ChangeHeadline answers whether a change is safe, given what it makes worse. It has no full stop. isIncomplete is
// true if some input was not evaluated.
func ChangeHeadline(caused []audit.Conclusion, isIncomplete bool) string {
	isFailure := func(c audit.Conclusion) bool { return rowOf(c).isFailure }
	counts := Count(caused)

	switch {
	case slices.ContainsFunc(caused, isFailure):
		return "The change is not safe: " + counts
	case Fails(caused...) || isIncomplete:
		return "Could not determine whether the change is safe: " + cmp.Or(counts, "some input was not evaluated")
	case counts != "":
		return "The change blocks no Pod, but " + counts
	}
	return "The change is safe"
}
