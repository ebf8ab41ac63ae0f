package compare

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/correction"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file gives each workload that a change harms its fixes. losses.go finds the lines that the change drops or
// misspells, and lost_nodes.go finds the step that has to precede a change of Nodes.

// harm is what a change does to the Pods and templates of one workload.
type harm struct {
	changes []*Change
	results sets.Set[diagnose.Result]
	rivals  []inventory.Object // the workloads that take the capacity which it needs
}

// harmfulResults has the results that call for a fix. To move Pods, or to clear reserved nodes, is usually the
// purpose of a change.
var harmfulResults = sets.New(diagnose.ResultDenied, diagnose.ResultPending, diagnose.ResultEvicted, diagnose.ResultPreempts,
	diagnose.ResultMismatched, diagnose.ResultStale, diagnose.ResultTolerated)

// findHarms returns the harm to each workload and release.
func (r *Differences) findHarms() map[inventory.Object]*harm {
	all := map[inventory.Object]*harm{}
	for _, c := range r.Changes {
		// An edit also fails for a fault that it does not repair. To leave a part of the edit out would not help then.
		isUnrepaired := func(result diagnose.Result) bool {
			stopsPods := result == diagnose.ResultDenied || result == diagnose.ResultPending
			return stopsPods && c.After.details().getsNewPods && c.Before.Has(result)
		}
		results := slices.DeleteFunc(c.causedResults(), isUnrepaired)
		if !harmfulResults.HasAny(results...) && !c.LeavesPlatform {
			continue
		}
		if all[c.Owner()] == nil {
			all[c.Owner()] = &harm{results: sets.New[diagnose.Result]()}
		}

		h := all[c.Owner()]
		h.changes = append(h.changes, c)
		h.results.Insert(results...)
		if c.Cause != nil && h.rivals == nil {
			h.rivals = c.Cause.Rivals
		}
	}
	return all
}

// addFixes completes and orders the fixes of each workload that the change harms.
func (r *Differences) addFixes(in *Sides) {
	for _, c := range r.Changes {
		if c.After.Reason != review.ClassNotFound || len(c.Fixes) == 0 || c.Fixes[0].Kind != fix.CreateClass {
			continue
		}
		switch class := cmp.Or(c.After.Class, c.Before.Class); {
		case in.Before.Access.hasClass(class) && !in.After.Access.hasClass(class):
			c.Fixes = advise.ForDeletedClass(c.Fixes)
		case c.After.Class != "":
			c.Fixes[0] = advise.CreateInChange(class)
		}
	}

	for workload, h := range r.findHarms() {
		found := &correction.Correction{}
		d := newCorrector(found, in, workload, h)
		if d == nil {
			continue
		}

		d.offerConversion()
		d.keepLosses()
		if found.IsEmpty() { // a line that a rival loses may be what sends it to these nodes
			for _, rival := range h.rivals {
				if ofRival := newCorrector(found, in, rival, &harm{}); ofRival != nil {
					ofRival.keepLosses()
				}
			}
		}
		lost := d.lostNodes()
		if len(lost) > 0 {
			d.prepareForLoss(lost)
		}
		d.keepDaemonNodes()

		for _, c := range h.changes {
			c.Correction = *found
			if !found.IsEmpty() {
				c.Fixes = found.Order(c.Fixes)
			} else if len(lost) > 0 {
				c.Fixes = ifNodesAreMeant(c.Fixes)
			}
			if c.Causes(diagnose.ResultPending) {
				c.After.Pending = advise.Sentence(advise.Advice{Problem: c.Problem, Fixes: fix.Order(c.Fixes)})
			}
		}
	}
}

// ifNodesAreMeant words the fixes of a change of Nodes. They adapt the workload for good, which is wrong if the change names
// the wrong node. Correction.Order words those that widen access.
func ifNodesAreMeant(fixes []fix.Fix) []fix.Fix {
	for i, f := range fixes {
		if !fix.Widens(f) {
			fixes[i] = fix.IfIntended(f)
		}
	}
	return fixes
}
