package status

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/checks"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file selects, groups and orders the findings for the text report and the overview of the web UI.

// Entry is one cause, with the objects that it hits.
type Entry struct {
	conclusion.Group
	Finding // the worst one about the first object

	// IsConclusion is true if the Group has the scan's conclusions about workloads. Otherwise each Problem names its object.
	IsConclusion bool
	// IsStopped is true if Pods are Pending or denied now. The Result may still be a Note, if the policy is not the cause.
	IsStopped bool

	check string
	// also has the reasons of the other findings about the objects, and alsoOf is the first object that has one.
	also   []string
	alsoOf inventory.Object
}

// Entries returns what needs attention, the most urgent first.
func (r *Report) Entries() []Entry {
	records := map[inventory.Object]*scan.WorkloadRecord{}
	for _, record := range r.Records {
		records[record.Object] = record
	}

	var single []Entry
	for i := range r.Checks {
		c := &r.Checks[i]
		for _, findings := range c.findingsByWorkload() {
			e := newEntry(c, findings, records[findings[0].Workload])
			needsNoAction := e.Result == Note && !e.IsConclusion && !e.IsStopped && len(e.Fixes) == 0
			if !needsNoAction {
				single = append(single, e)
			}
		}
	}

	entries := output.MapSlice(output.GroupBy(single, Entry.key), mergeEntries)
	entries = slices.DeleteFunc(slices.Clone(entries), func(e Entry) bool { return slices.ContainsFunc(entries, e.isCoveredBy) })
	slices.SortStableFunc(entries, func(a, b Entry) int {
		return cmp.Or(a.urgency()-b.urgency(), rank(b.Result)-rank(a.Result), len(b.Group)-len(a.Group))
	})
	return entries
}

// findingsByWorkload groups the findings about the same workload. Any other finding is its own group.
func (c *Check) findingsByWorkload() (groups [][]Finding) {
	index := map[inventory.Object]int{}
	for _, f := range c.Findings {
		isAboutWorkload := f.Workload != inventory.Object{}
		if at, known := index[f.Workload]; known && isAboutWorkload {
			groups[at] = append(groups[at], f)
			continue
		}
		index[f.Workload] = len(groups)
		groups = append(groups, []Finding{f})
	}
	return groups
}

// newEntry returns the entry for one object: the scan's conclusion if it has one, or else its worst finding. record is
// nil unless the object is a scanned workload.
func newEntry(c *Check, worstFirst []Finding, record *scan.WorkloadRecord) Entry {
	f := worstFirst[0]
	e := Entry{Finding: f, check: c.Name, alsoOf: f.Workload, IsStopped: isStopped(record) || slices.ContainsFunc(worstFirst, isDeniedNow)}

	if record != nil && c.Name == workloadsCheck && record.Conclusion.Result != diagnose.ResultRuns {
		e.IsConclusion = true
		e.Group = conclusion.Group{conclusion.PointOf(record, record.Conclusion)}
		e.also = output.MapSlice(conclusion.Points(record)[1:], func(c scan.Conclusion) string { return string(c.Reason) })
		return e
	}

	point := conclusion.Point{Object: f.Workload}
	point.Advice = advise.Advice{Problem: cmp.Or(f.Problem, f.Message), Fixes: f.Fixes, Cause: f.Cause}
	if f.Object != nil {
		point.Object = cmp.Or(f.Workload, *f.Object)
	}
	// A finding may only repeat the summary of its check, such as "expires in 2d". That makes sense only beside
	// the name of the check.
	if f.Message == c.Summary {
		point.Advice = point.About(c.Name + ": ")
	}
	e.Group = conclusion.Group{point}
	e.also = output.MapSlice(worstFirst[1:], func(f Finding) string { return f.Reason })
	return e
}

// isStopped reports whether the Pods of a workload, which may be nil, are Pending or denied now.
func isStopped(w *scan.WorkloadRecord) bool {
	if w == nil {
		return false
	}
	isDenied := w.Conclusion.Result == diagnose.ResultDenied && (conclusion.Fails(w.Conclusion) || w.Observed.Missing > 0)
	return isDenied || describe.HasPendingPods(w)
}

type entryKey struct {
	conclusion.CauseKey
	check  string
	result Result // empty for conclusions, whose heading counts each result
}

func (e Entry) key() entryKey {
	key := entryKey{CauseKey: e.Group[0].Key(), check: e.check}
	if !e.IsConclusion {
		key.result = e.Result
	}
	return key
}

func mergeEntries(same []Entry) Entry {
	slices.SortStableFunc(same, func(a, b Entry) int { return cmp.Or(rank(b.Result)-rank(a.Result), a.Compare(b.Group)) })
	merged := same[0]
	for _, e := range same[1:] {
		if len(merged.also) == 0 {
			merged.alsoOf = e.alsoOf
		}
		merged.Group = append(merged.Group, e.Group...)
		merged.also = append(merged.also, e.also...)
		merged.IsStopped = merged.IsStopped || e.IsStopped
	}
	return merged
}

// classFaults has, for each finding about a class, the cause that it becomes for the Pods of that class.
var classFaults = map[string]restart.CauseKind{
	checks.ReasonNoNodes:           restart.CauseNoNode,
	checks.ReasonNoReadyNodes:      restart.CauseCordon,
	checks.ReasonNodesNotTolerated: restart.CauseTaint,
}

// isCoveredBy reports whether e is about a fault of a class, and an entry about workloads explains and fixes that fault.
func (e Entry) isCoveredBy(other Entry) bool {
	kind, isClassFault := classFaults[e.Reason]
	point := other.Group[0]
	if !isClassFault || rank(other.Result) < rank(e.Result) {
		return false
	}

	fixesClass := len(point.Fixes) > 0 && point.Fixes[0].Actor == fix.Admin && !point.Fixes[0].LeavesClass
	return fixesClass && point.Cause.NoNode == kind && point.Cause.Classes == e.Group[0].Object.Name
}

func (e Entry) isInstallationProblem() bool {
	return e.Result == Problem && !slices.Contains([]string{"namespaces", "classes", workloadsCheck}, e.check)
}

// urgency is lowest for the entries that come first.
func (e Entry) urgency() int {
	switch {
	case e.isInstallationProblem(): // it can cause all the others
		return 0
	case e.Result == Problem && e.IsStopped:
		return 1
	case e.Result == Problem:
		return 2
	case e.IsStopped:
		return 3
	}
	return 4
}
