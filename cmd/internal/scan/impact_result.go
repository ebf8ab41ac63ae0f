package scan

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/compare"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file fills an ImpactReport with the result of package compare, which finds the differences between the scans
// before and after a proposed edit of the cluster. Each internal type has a public counterpart:
//
//	compare.Change      ImpactChange  one Pod, template or release whose result differs
//	compare.Assessment  Stand         the result for that object, either before or after the edit
//
// newImpactChange and newStand convert to the public types. toCompareChange and toAssessment convert back, so that
// the methods of ImpactChange can ask package compare what got worse.

// setChanges fills r.Changes and r.Summary, and updates the conclusions in r.After. It sorts result.Changes in place.
func (r *ImpactReport) setChanges(result *compare.Differences) {
	slices.SortStableFunc(result.Changes, func(a, b *compare.Change) int {
		return cmp.Or(
			cmp.Compare(a.Release, b.Release),
			cmp.Compare(a.Object.Namespace, b.Object.Namespace),
			cmp.Compare(a.Object.Kind, b.Object.Kind),
			cmp.Compare(a.Object.Name, b.Object.Name),
		)
	})

	r.Summary.Judged = result.Compared // all evaluated objects, including those whose result stays the same
	r.Changes = make([]ImpactChange, 0, len(result.Changes))
	for _, c := range result.Changes {
		*r.Summary.counterOf(c)++
		r.Changes = append(r.Changes, newImpactChange(c))
	}

	// r.After is the whole scan after the edit. The admission server omits it, because its warnings list only r.Changes.
	if r.After != nil {
		r.overwriteWorsenedConclusions()
	}
}

// counterOf returns the field that counts a change.
func (s *ImpactSummary) counterOf(c *compare.Change) *int {
	switch {
	case c.IsUnknown():
		return &s.Unknown
	case c.IsWorse():
		return &s.Worse
	}
	return &s.Other
}

// overwriteWorsenedConclusions replaces the Conclusion of each workload in r.After that the edit makes worse. For example,
// if the edit leaves one Pod outside its class and gets the template denied, the Conclusion of the workload is Denied.
func (r *ImpactReport) overwriteWorsenedConclusions() {
	byWorkload := map[inventory.Object][]*ImpactChange{}
	for i := range r.Changes {
		c := &r.Changes[i]
		byWorkload[c.Workload] = append(byWorkload[c.Workload], c)
	}

	for _, record := range r.After.Workloads {
		if changes := byWorkload[record.Object]; changes != nil {
			if regressions := WorstChange(changes).Conclusions(); regressions != nil {
				record.Conclusion = regressions[0]
			}
		}
	}
}

func newImpactChange(c *compare.Change) ImpactChange {
	return ImpactChange{
		Release:    c.Release,
		Workload:   c.Workload,
		Object:     c.Object,
		Path:       c.Path,
		Creator:    c.Creator,
		Unless:     c.Unless,
		Before:     newStand(&c.Before),
		After:      newStand(&c.After),
		Effect:     c.Effect,
		Advice:     c.Advice,
		Cause:      newCause(c.Cause),
		LacksRoom:  c.LacksRoom,
		Correction: c.Correction,

		LeavesPlatform: c.LeavesPlatform,
		inDoubt:        c.InDoubt,
	}
}

func newStand(s *compare.Assessment) Stand {
	return Stand{
		// The admission verdict.
		Verdict: s.Verdict, Reason: s.Reason, Code: s.Code, Class: s.Class, Message: s.Message, Injected: s.Injected, Prefers: s.Prefers, Release: s.Release,
		// What would happen to a new Pod.
		Pending: s.Pending, Preempts: s.Preempts, Unknown: s.Unknown, Capacity: s.Capacity,
		// What holds for the existing Pod.
		Outside: s.Outside, Reserved: s.Reserved, Evicted: s.Evicted, Mismatch: s.Mismatch, Stale: s.Stale,
		// Data that only package compare reads. It is kept for toAssessment.
		details: s.Details,
	}
}

// toCompareChange rebuilds the compare.Change, with only the fields that decide what got worse. An ImpactChange cannot
// simply keep a pointer to the original, because one that a program has decoded from a JSON report would lack it.
func (c *ImpactChange) toCompareChange() *compare.Change {
	return &compare.Change{Before: c.Before.toAssessment(), After: c.After.toAssessment(), InDoubt: c.inDoubt}
}

func (s *Stand) toAssessment() compare.Assessment {
	return compare.Assessment{
		Verdict: s.Verdict, Reason: s.Reason, Class: s.Class, Message: s.Message, Details: s.details,
		Pending: s.Pending, Preempts: s.Preempts, Unknown: s.Unknown, Capacity: s.Capacity,
		Outside: s.Outside, Reserved: s.Reserved, Evicted: s.Evicted, Mismatch: s.Mismatch, Stale: s.Stale,
	}
}
