package audit

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/compare"
)

// This file copies between the results of package compare and the public types. It decides nothing.

// setChanges sorts, counts and copies the changes.
func (r *ImpactReport) setChanges(compared *compare.Result) {
	slices.SortStableFunc(compared.Changes, func(a, b *compare.Change) int {
		return cmp.Or(
			cmp.Compare(a.Release, b.Release),
			cmp.Compare(a.Object.Namespace, b.Object.Namespace),
			cmp.Compare(a.Object.Kind, b.Object.Kind),
			cmp.Compare(a.Object.Name, b.Object.Name),
		)
	})

	r.Summary.Judged = compared.Compared
	r.Changes = make([]ImpactChange, 0, len(compared.Changes))
	for _, c := range compared.Changes {
		switch {
		case c.IsUnknown():
			r.Summary.Unknown++
		case c.IsWorse():
			r.Summary.Worse++
		default:
			r.Summary.Other++
		}
		r.Changes = append(r.Changes, newImpactChange(c))
	}

	// A prediction inside the server has no After.
	if r.After != nil {
		r.copyRegressions()
	}
}

// copyRegressions gives each workload that the change makes worse the conclusion of its worst change.
func (r *ImpactReport) copyRegressions() {
	worst := map[Object]Conclusion{}
	for i := range r.Changes {
		c := &r.Changes[i]
		found := c.Conclusions()
		if found == nil {
			continue
		}

		// A template goes before a Pod that does equally badly, because it is what the user edits.
		order := found[0].Compare(worst[c.Workload])
		winsTie := order == 0 && c.Path != ""
		if order < 0 || winsTie {
			worst[c.Workload] = found[0]
		}
	}

	for _, record := range r.After.Workloads {
		if c, isWorse := worst[record.Object]; isWorse {
			record.Conclusion = c
		}
	}
}

func newImpactChange(c *compare.Change) ImpactChange {
	return ImpactChange{
		Release:  c.Release,
		Workload: c.Workload,
		Object:   c.Object,
		Path:     c.Path,
		Creator:  c.Creator,
		Unless:   c.Unless,
		Before:   newStand(&c.Before),
		After:    newStand(&c.After),
		Effect:   c.Effect,
		Advice:   Advice(c.Advice),
		inDoubt:  c.InDoubt,
	}
}

func newStand(s *compare.Assessment) Stand {
	return Stand{
		Verdict: s.Verdict, Reason: s.Reason, Code: s.Code, Class: s.Class, Message: s.Message, Injected: s.Injected, Release: s.Release,
		Pending: s.Pending, Preempts: s.Preempts, Unknown: s.Unknown,
		Outside: s.Outside, Reserved: s.Reserved, Evicted: s.Evicted, Mismatch: s.Mismatch, compared: s.Details,
	}
}

// compared returns the fields that decide what the change makes worse. It copies them back, because a caller may
// have decoded the change from JSON.
func (c *ImpactChange) compared() *compare.Change {
	return &compare.Change{Before: c.Before.forComparison(), After: c.After.forComparison(), InDoubt: c.inDoubt}
}

func (s *Stand) forComparison() compare.Assessment {
	return compare.Assessment{
		Verdict: s.Verdict, Reason: s.Reason, Class: s.Class, Message: s.Message, Details: s.compared,
		Pending: s.Pending, Preempts: s.Preempts, Unknown: s.Unknown,
		Outside: s.Outside, Reserved: s.Reserved, Evicted: s.Evicted, Mismatch: s.Mismatch,
	}
}
