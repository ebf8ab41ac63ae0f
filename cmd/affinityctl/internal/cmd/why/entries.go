package why

import (
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file groups the items of a Report into entries. A conclusion is the scan's result for a whole workload. An Item
// holds the admission verdict on one of its Pods or Pod templates. A scan.Problem is a finding of the scan. The field
// Problem, which all three have, is the text that says what is wrong.

// entry is what the report says about one workload or Pod.
type entry struct {
	*Item
	conclusion scan.Conclusion // about its workload
	// isSecondary is true if that conclusion is about other entries of its workload. The conclusion is then zero, unless
	// this entry has a failure too.
	isSecondary bool
	children    []*Item // the objects that it controls, if they have a problem of their own
	problems    []*scan.Problem
	byHand      []advise.Conversion
}

// entries groups the items and problems by workload. It also returns the problems that belong to none.
func (r *Report) entries() (all []*entry, others []*scan.Problem) {
	conclusions := map[inventory.Object]scan.Conclusion{}
	for _, w := range r.Conclusions {
		conclusions[w.Object] = w.Conclusion
	}

	byWorkload := map[inventory.Object]*entry{}
	for n := range r.Items {
		item := &r.Items[n]
		if owner := byWorkload[item.Record.Object]; owner != nil && item.controlled {
			owner.children = append(owner.children, item)
			continue
		}
		e := &entry{Item: item, conclusion: conclusions[item.Record.Object]}
		all = append(all, e)
		if byWorkload[item.Record.Object] == nil {
			byWorkload[item.Record.Object] = e
		}
	}

	// An operator's resource can have many entries, of which only some have its problem.
	for _, same := range output.GroupBy(all, func(e *entry) inventory.Object { return e.Record.Object }) {
		if at := slices.IndexFunc(same, (*entry).showsConclusion); at >= 0 {
			byWorkload[same[at].Record.Object] = same[at]
			for _, e := range slices.DeleteFunc(same, (*entry).showsConclusion) {
				e.isSecondary = true
				if e.observed.Pending == 0 && !e.isDeniedOrUnknown() {
					e.conclusion = scan.Conclusion{}
				}
			}
		}
	}

	for _, c := range r.ByHand {
		byWorkload[c.Object].byHand = append(byWorkload[c.Object].byHand, c)
	}
	for n := range r.Problems {
		p := &r.Problems[n]
		if e := byWorkload[p.Workload]; e != nil {
			e.problems = append(e.problems, p)
		} else {
			others = append(others, p)
		}
	}
	return all, others
}

// showsConclusion reports whether the entry's own Pods have what the conclusion says of its whole workload. It is true
// for a conclusion that cannot be traced to single Pods.
func (e *entry) showsConclusion() bool {
	switch c := e.conclusion; {
	case len(e.children) > 0:
		return true
	case c.Observed:
		return e.observed.Pending > 0
	case c.Result == diagnose.ResultDenied && c.Reason != diagnose.ReasonRejectedByAdmission:
		return e.Verdict == review.Denied
	case c.Result == diagnose.ResultOutside:
		return e.podsOutside > 0
	}
	return true
}

// groupEntries groups the entries that would say the same about different workloads, and puts the main cause first.
func groupEntries(all []*entry) [][]*entry {
	type key struct {
		conclusion.CauseKey
		facts  string
		edited inventory.Object // each conversion has its own patch
	}
	groups := output.GroupBy(all, func(e *entry) key {
		reasons := output.MapSlice(e.problems, func(p *scan.Problem) review.Reason { return p.Reason })
		var edited inventory.Object
		if len(e.byHand) > 0 {
			edited = e.Record.Object
		}
		return key{e.point().Key(), fmt.Sprint(e.phrase(), e.isSecondary, e.Class, e.Verdict, e.Reason, e.Outside, len(e.Patch) > 0, len(e.Warnings), len(e.children) > 0, reasons), edited}
	})

	slices.SortStableFunc(groups, func(a, b []*entry) int {
		switch {
		case a[0].isSecondary == b[0].isSecondary:
			return pointsOf(a).Compare(pointsOf(b))
		case a[0].isSecondary:
			return 1
		}
		return -1
	})
	return groups
}

func (e *entry) point() conclusion.Point {
	point := conclusion.PointOf(e.Record, e.conclusion)
	point.Object = inventory.Object{Kind: e.Object.Kind, Namespace: e.Object.Namespace, Name: e.Object.Name}
	return point
}

func pointsOf(entries []*entry) conclusion.Group { return output.MapSlice(entries, (*entry).point) }
