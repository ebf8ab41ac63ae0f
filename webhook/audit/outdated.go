package audit

import (
	"context"
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// checkTemplateFixed records whether a workload with denied Pods now has a template that would be
// admitted. If so, those Pods are merely outdated and nothing blocks their replacements.
func (a *Audit) checkTemplateFixed(ctx context.Context, d *manifest.Document) {
	of := ownerKey{d.Object.GroupKind, d.Object.Namespace, d.Object.Name}
	if !a.deniedOwners[of] {
		return
	}
	requests, err := a.evaluator.Requests(d)
	a.fixedOwners[of] = err == nil && len(requests) > 0 && !slices.ContainsFunc(requests, func(r *review.Request) bool {
		v := a.evaluator.Verdict(ctx, r)
		return !v.Admits()
	})
}

// dropOutdatedFindings counts the outdated Pods as allowed and removes their findings. It keeps the
// finding for a Pod that runs outside its class. It leaves an unscheduled Pod denied, because that
// Pod can still be scheduled outside its class.
func (a *Audit) dropOutdatedFindings() {
	count := 0
	for _, group := range a.groups {
		for i := range group.Findings {
			f := &group.Findings[i]
			if !a.fixedOwners[f.owner] || f.Node == "" || f.Verdict != review.Denied || f.Reason != review.ContractBroken && f.Reason != review.FenceBroken {
				continue
			}
			f.Verdict, f.Reason, f.Code, f.Message, f.Violations = review.Allowed, review.ContractKept, 0, "", f.Violations[:0]
			count++
		}
		group.Findings = slices.DeleteFunc(group.Findings, func(f Finding) bool { return a.fixedOwners[f.owner] && f.Message == "" && !f.Outside })
	}
	if count > 0 {
		a.summary.Denied, a.summary.Allowed = a.summary.Denied-count, a.summary.Allowed+count
		a.Note(fmt.Sprintf("%d Pods were created from an older template; their replacements will satisfy their class", count))
	}
}
