package compare

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/correction"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file gives each workload that a change harms its first fix: the correction, which leaves out the harmful part of
// the change. losses.go and lost_nodes.go find what each workload has to keep.

// harm is what a change does to the Pods and templates of one workload.
type harm struct {
	changes    []*Change
	results    sets.Set[diagnose.Result]
	violations sets.Set[review.Reason] // those that it did not have before
	wasExempt  bool
	rivals     []inventory.Object // the workloads that take the capacity which it needs
}

// harmfulResults has the results that call for a correction. To move Pods, or to clear reserved nodes, is usually the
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
			all[c.Owner()] = &harm{results: sets.New[diagnose.Result](), violations: sets.New[review.Reason]()}
		}

		h := all[c.Owner()]
		h.changes = append(h.changes, c)
		h.results.Insert(results...)
		if c.Before.rank() == review.RankClean && c.After.rank() != review.RankClean {
			h.violations.Insert(c.After.Reason)
		}
		if c.Before.Reason == review.Exempt && c.After.Reason != review.Exempt {
			h.wasExempt = true
		}
		if c.Cause != nil && h.rivals == nil {
			h.rivals = c.Cause.Rivals
		}
	}
	return all
}

// addCorrections corrects the change for each workload that it harms. If the change takes nothing from a workload,
// the correction keeps the workloads that take its capacity where they are, or else keeps the classes that the
// change edits.
func (r *Differences) addCorrections(in *Sides) {
	for workload, h := range r.findHarms() {
		found := &correction.Correction{}
		keepLosses(found, in, workload, h)
		if found.IsEmpty() {
			for _, rival := range h.rivals {
				keepLosses(found, in, rival, &harm{results: sets.New(diagnose.ResultPending)})
			}
		}
		if found.IsEmpty() {
			keepEditedClasses(found, in, append([]inventory.Object{workload}, h.rivals...))
		}
		if found.IsEmpty() {
			continue
		}

		for _, c := range h.changes {
			c.Correction = *found
			c.Fixes = found.Order(c.Fixes)
			if c.Causes(diagnose.ResultPending) {
				c.After.Pending = advise.Sentence(c.Advice)
			}
		}
	}
}

// keepEditedClasses keeps the classes of the workloads, whichever of their fields the change edits.
func keepEditedClasses(c *correction.Correction, in *Sides, workloads []inventory.Object) {
	for _, workload := range workloads {
		for _, class := range cmp.Or(in.After.footprints[workload], &footprint{}).limit.Classes {
			if old, existed := in.Before.Access.specs[class.Name()]; existed && !equality.Semantic.DeepEqual(old, in.After.Access.specs[class.Name()]) {
				c.Add(correction.KeepClassSpec, class.Name())
			}
		}
	}
}
