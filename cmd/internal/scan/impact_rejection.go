package scan

import (
	"net/http"
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/compare"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// RejectPods records that another admission plugin would reject the new Pods of a workload after the change. A scan
// does not keep the fields that such plugins read, so the caller has to find that out. The first rejection of a
// workload counts.
func (r *ImpactReport) RejectPods(workload inventory.Object, advice advise.Advice) {
	isDenied := func(c compare.Change) bool {
		return c.Workload == workload && c.After.Verdict == review.Denied && c.Before.Verdict != review.Denied
	}
	if slices.ContainsFunc(r.Changes, isDenied) {
		return
	}

	// No Pod reaches the scheduler, so the rejection replaces the other results of the workload.
	rejected := compare.Change{Object: workload, Workload: workload, Advice: advice, Before: compare.Assessment{Verdict: review.Allowed}}
	r.Changes = slices.DeleteFunc(r.Changes, func(c compare.Change) bool {
		if c.Workload != workload {
			return false
		}
		*r.Summary.counterOf(&c)--
		rejected.Release, rejected.Before.Class, rejected.After.Class = c.Release, c.Before.Class, c.After.Class
		return true
	})

	after := &rejected.After
	after.Verdict, after.Reason, after.Code, after.Message = review.Denied, diagnose.ReasonRejectedByAdmission, http.StatusForbidden, advice.Problem
	r.Changes = append(r.Changes, rejected)
	r.Summary.Worse++
	if r.After != nil {
		r.overwriteWorsenedConclusions()
	}
}
