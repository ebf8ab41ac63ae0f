package compare

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/correction"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// In this file, "the change" is the user's edit of the cluster, and a Change is its effect on one object.

// Change is a Pod, template or release whose result differs between the scans before and after the user's edit, or could
// not be determined.
type Change struct {
	Release string           `json:"release"` // namespace/name; empty for none
	Object  inventory.Object `json:"object"`
	Path    string           `json:"path,omitempty"` // path of the Pod template in the object
	// Creator is set if the change applies only when this account creates the Pod.
	Creator string `json:"creator,omitempty"`
	// Unless lists the exempt accounts to which the change does not apply.
	Unless []string   `json:"unless,omitempty"`
	Before Assessment `json:"before"`
	After  Assessment `json:"after"`
	// Effect describes what no verdict shows: a change to what the class adds to new Pods, or a wait
	// for an autoscaler.
	Effect string `json:"effect,omitempty"`
	// Workload is the top-level owner of Object. It is zero for a release.
	Workload inventory.Object `json:"workload,omitzero"`
	// Advice is about the problem that the object has after the change.
	advise.Advice
	// Cause is set if the change keeps a new Pod Pending. LacksRoom is true if that Pod would fit on empty nodes.
	Cause     *restart.Cause `json:"cause,omitempty"`
	LacksRoom bool           `json:"lacksRoom,omitempty"`
	// Correction is the first of the Fixes as a value, if that corrects the change. It is meant for affinityctl.
	Correction correction.Correction `json:"-"`
	// LeavesPlatform is true if the result is unknown because the Pods can get nodes of another architecture or
	// operating system. It is meant for affinityctl.
	LeavesPlatform bool `json:"-"`
	// GainsPlatform is true if the Effect asks for a check that the images run on such nodes.
	GainsPlatform bool `json:"-"`

	inDoubt bool // the result is unknown, whatever the two scans have found
}

// Regression is a result that holds because of the change.
type Regression struct {
	Result   diagnose.Result
	Severity diagnose.Severity
	Reason   review.Reason
}

// regressions lists everything that a change can make worse, the worst first.
var regressions = []Regression{
	{Result: diagnose.ResultDenied, Severity: diagnose.Problem},
	{Result: diagnose.ResultPending, Severity: diagnose.Problem},
	{Result: diagnose.ResultEvicted, Severity: diagnose.Problem},
	{Result: diagnose.ResultPreempts, Severity: diagnose.Problem},
	{Result: diagnose.ResultMismatched, Severity: diagnose.Problem},
	{Result: diagnose.ResultStale, Severity: diagnose.Problem},
	{Result: diagnose.ResultUnknown, Severity: diagnose.Problem},
	{Result: diagnose.ResultTolerated, Severity: diagnose.Warning},
	{Result: diagnose.ResultCapacity, Severity: diagnose.Warning},
	{Result: diagnose.ResultForeign, Severity: diagnose.Warning},
	{Result: diagnose.ResultOutside, Severity: diagnose.Warning},
	{Result: diagnose.ResultAttention, Severity: diagnose.Warning, Reason: diagnose.TemplateOutdated.Reason()},
}

// Regressions returns what the change makes worse for the object, the worst first.
func (c *Change) Regressions() (found []Regression) {
	// The scan after the change may have its own conclusion on why the workload's Pods are not scheduled.
	schedulingFailure := c.After.details().failure
	for _, r := range regressions {
		if !c.Causes(r.Result) {
			continue
		}

		switch {
		case r.Result == diagnose.ResultDenied || r.Result == diagnose.ResultTolerated:
			r.Reason = c.After.Reason
		case r.Result == diagnose.ResultCapacity && c.After.details().roomWarning != nil:
			r.Reason = c.After.details().roomWarning.kind.Reason()
		case r.Result == diagnose.ResultPending && c.After.IsRejected():
			r.Result, r.Reason = diagnose.ResultDenied, diagnose.ReasonRejectedByAdmission
		case r.Result == diagnose.ResultPending && schedulingFailure.Result != "":
			r = schedulingFailure // report that conclusion instead of a plain Pending
		}
		found = append(found, r)
	}
	return found
}

// Causes reports whether a result holds after the change, and did not before. The main exceptions are:
//
//   - ResultUnknown also counts if the object could not be evaluated before the change, because the two sides cannot
//     be compared then.
//   - A change that asks for new Pods causes every failure of those Pods, even if the workload had that fault before.
//   - A change that reserves the node of a Pod for others calls for a restart, so it counts if that restart fails.
func (c *Change) Causes(result diagnose.Result) bool {
	switch result {
	case diagnose.ResultUnknown:
		return c.isUnevaluated() || c.addsDoubt()
	case diagnose.ResultCapacity:
		return c.causesRoomWarning()
	case diagnose.ResultAttention:
		return c.addsReservation()
	case diagnose.ResultTolerated:
		// The ranks ascend in this order: no violation, only audited, admitted with a warning, denied. So a warning
		// is a regression for an object that was only audited, but not for one that was denied.
		return c.After.Has(result) && (c.After.rank() > c.Before.rank() || c.addsHiddenViolation())
	case diagnose.ResultDenied, diagnose.ResultPending, diagnose.ResultPreempts:
		mustLeaveNode := result == diagnose.ResultPending && c.Causes(diagnose.ResultForeign)
		if c.startsPods() || mustLeaveNode {
			return c.After.Has(result)
		}
	case diagnose.ResultStale:
		// If its replacement would violate the policy too, deleting the Pod does not help, and the verdict is the finding.
		replacementComplies := c.After.rank() == review.RankClean
		gainsReservedNodes := c.After.details().reachesReserved && !c.Before.details().reachesReserved
		isNew := !c.Before.Has(result) || gainsReservedNodes
		return c.After.Has(result) && replacementComplies && isNew
	case diagnose.ResultForeign, diagnose.ResultOutside:
		// An exempt Pod may run on any node, so its node is not a regression. Nor is that of an unscheduled Pod that
		// could reach forbidden nodes before the change.
		couldLeaveBefore := c.Before.Stale != "" || c.Before.details().reachesOutside
		if c.After.Reason == review.Exempt || couldLeaveBefore {
			return false
		}
	}
	return c.After.Has(result) && !c.Before.Has(result)
}

// blameForPending makes a Pod that would stay Pending after the change count as a regression, even if the scan before the
// change found no node for it either.
func (c *Change) blameForPending() { c.Before.Pending = "" }

// isWorstCaused reports whether a result is the worst one that the change causes.
func (c *Change) isWorstCaused(result diagnose.Result) bool {
	return slices.Index(c.causedResults(), result) == 0
}

// startsPods reports whether the change resumes a workload or its rollout, gives it another template, or scales it up.
func (c *Change) startsPods() bool { return c.wakesWorkload() || c.After.details().getsNewPods }

// wakesWorkload reports whether the change resumes a workload, or scales it up from zero.
func (c *Change) wakesWorkload() bool { return c.Before.details().idle && !c.After.details().idle }

// IsWorse reports whether the change is known to make the object's result worse.
func (c *Change) IsWorse() bool {
	return slices.ContainsFunc(regressions, func(r Regression) bool { return r.Result != diagnose.ResultUnknown && c.Causes(r.Result) })
}

// IsUnknown reports whether it could not be determined if the change makes the object's result worse.
func (c *Change) IsUnknown() bool {
	if c.isUnevaluated() {
		return true
	}
	return c.addsDoubt() && !c.IsWorse()
}

func (c *Change) isUnevaluated() bool {
	return c.inDoubt || c.Before.Verdict == review.Unknown || c.After.Verdict == review.Unknown
}

// addsDoubt reports whether the change may keep a new Pod from being scheduled. That is so if the simulation after the
// change has no result, and the change may have made that simulation worse.
func (c *Change) addsDoubt() bool {
	hasDoubt := c.After.Unknown != ""
	if c.startsPods() {
		return hasDoubt
	}

	// The change cannot make things worse for a Pod that would be Pending already. The same holds if both scans have
	// no result for the same simulation, which the field doubted identifies.
	wasPending := c.Before.Pending != ""
	isSameSimulation := c.Before.details().doubted == c.After.details().doubted
	hadSameDoubt := c.Before.Unknown != "" && isSameSimulation
	return hasDoubt && !wasPending && !hadSameDoubt
}

func (c *Change) setDoubt(why string) {
	c.inDoubt = true
	c.After.Unknown = why
	c.Advice = advise.Advice{Problem: why}
	c.Correction = correction.Correction{}
}

// mayDiffer reports whether the result changes or could not be determined.
func (c *Change) mayDiffer() bool {
	return !c.Before.equivalent(&c.After) || c.IsWorse() || c.IsUnknown()
}

// IsTemplate reports whether the object is a Pod template.
func (c *Change) IsTemplate() bool { return c.Path != "" }

// Owner returns the workload of the object, or the object itself if it is a release.
func (c *Change) Owner() inventory.Object { return cmp.Or(c.Workload, c.Object) }

// explain sets the Workload, the Release, the Effect, and the Advice on the worst problem. editEffect says what
// follows if only these fields of the object's class change: its selector, tolerations, preferred nodes or topology spread.
func (c *Change) explain(editEffect string) {
	after := c.After.details()
	c.Release = inventory.ReleaseName(cmp.Or(c.After.Release, c.Before.Release))
	if after.workload != nil {
		c.Workload = *after.workload
	}

	changedFields := c.Before.changedFields(&c.After)
	startsWaitingForAutoscaler := c.Causes(diagnose.ResultCapacity) && after.roomWarning.kind == diagnose.AwaitsAutoscaler
	switch {
	case startsWaitingForAutoscaler:
		if edit := c.describeUncheckedEdit(); edit != "" {
			after.roomWarning = new(*after.roomWarning) // other Changes share the original
			after.roomWarning.Advice = advise.Advice{Problem: fix.Clauses(edit, after.roomWarning.Problem), Fixes: after.roomWarning.Fixes}
		}
		c.Effect = after.roomWarning.Problem
	case changedFields != "":
		c.Effect = "the class changes its " + changedFields + "; " + editEffect
	case after.nodeIsDeleted && c.causedResults() == nil:
		c.Effect = "the Pods on the deleted nodes have to be replaced"
	case after.goesWithNodes:
		c.Effect = "the DaemonSet runs only on the deleted nodes, so it has no Pods after the change"
	}

	if c.addsReservation() {
		if c.isWorstCaused(diagnose.ResultAttention) {
			c.Advice = *after.reservations
			return
		}
		c.Effect = after.reservations.Problem
	}

	// Choose the advice in this order: a Pod that becomes Pending; a running Pod that loses its node, unless the
	// change also gets it denied; an unscheduled Pod that can reach forbidden nodes; a possible lack of room, if nothing
	// worse is new; the verdict; preemption; an unknown result.
	var advice *advise.Advice
	loss := cmp.Or(c.After.Evicted, c.After.Mismatch)
	worsensVerdict := c.Causes(diagnose.ResultDenied) || c.Causes(diagnose.ResultTolerated)
	switch {
	case c.Causes(diagnose.ResultPending):
		advice = &after.pending.Advice
		c.Cause = after.pending.cause
		c.LacksRoom = after.pending.isShortage && !c.Cause.IsRejection()
	case loss != "" && !c.Causes(diagnose.ResultDenied):
		advice = &advise.Advice{Problem: loss}
	case after.stale != nil && (c.Causes(diagnose.ResultStale) || c.isWorstCaused(diagnose.ResultOutside)):
		advice = after.stale
	case c.isWorstCaused(diagnose.ResultCapacity):
		advice = &after.roomWarning.Advice
	case after.verdict != nil && (worsensVerdict || c.isUnevaluated()):
		advice = after.verdict
	default: // the fixes for a violation that the change does not cause are left to "affinityctl status"
		advice = cmp.Or(after.preempts, after.unknown, &advise.Advice{Problem: cmp.Or(after.verdict, &advise.Advice{}).Problem})
	}

	c.Advice = *advice
	c.Fixes = advise.WithoutCommands(advice.Fixes) // a command would be safe only in a cluster that already has the change
}
