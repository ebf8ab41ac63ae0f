package compare

import (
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
		c.wordForChange(in.Before.Access)
	}

	for workload, h := range r.findHarms() {
		found := &correction.Correction{}
		d := newCorrector(found, in, workload, h)
		if d == nil {
			continue
		}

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

		for _, c := range h.changes {
			c.addLastResort()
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

	for _, c := range r.Changes {
		c.addLastResort()
	}
}

// wordForChange rewords the first fix of a scan for a change that is not applied yet.
func (c *Change) wordForChange(before *Access) {
	if len(c.Fixes) == 0 {
		return
	}
	switch first := &c.Fixes[0]; {
	case first.Kind == fix.MoveData: // it must be safe to follow unread
		first.Text = "first copy its data to a new volume inside the class, and keep the old volume until you have checked the copy"
	case first.Kind == fix.CreateClass && c.After.Reason == review.ClassNotFound && !before.hasClass(c.After.Class):
		first.Text = "create class " + c.After.Class + " in the same change; if it reserves nodes, pass their taint too"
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

// addLastResort adds a general fix if no trial has found a specific one. A fix that only inspects does not count.
func (c *Change) addLastResort() {
	isSpecific := func(f fix.Fix) bool { return f.Kind != fix.Inspect || c.Cause == nil }
	if c.LeavesPlatform || slices.ContainsFunc(c.Fixes, isSpecific) {
		return
	}

	after := c.After.details()
	switch {
	case c.Causes(diagnose.ResultPending):
		c.Fixes = slices.Insert(c.Fixes, 0, after.pending.lastResort)
	case c.Causes(diagnose.ResultMismatched) && after.daemonNodes != nil, c.Causes(diagnose.ResultEvicted) && after.daemonNodes != nil:
		c.Fixes = []fix.Fix{{Kind: fix.Correct, Actor: fix.User, Text: "if it must stay there, first adapt its class, node constraints or tolerations to that node"}}
	case c.isWorstCaused(diagnose.ResultCapacity):
		c.Fixes = []fix.Fix{advise.MakeRoom(after.roomWarning.kind)}
	}
}
