package audit

import (
	"context"
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// mend finds out whether what made refused Pods would make others by now: then these are still
// to be replaced, and nothing keeps their successors away.
func (a *Audit) mend(ctx context.Context, d *manifest.Document) {
	of := owner{d.Object.GroupKind, d.Object.Namespace, d.Object.Name}
	if !a.down[of] {
		return
	}
	requests, err := a.decision.Requests(d)
	a.mended[of] = err == nil && len(requests) > 0 && !slices.ContainsFunc(requests, func(r *review.Request) bool {
		v := a.decision.Verdict(ctx, r)
		return !v.Admits()
	})
}

// outdate takes such Pods from what is listed, unless they stand outside their class, or have no
// node and may still go there.
func (a *Audit) outdate() {
	count := 0
	for _, group := range a.groups {
		for i := range group.Findings {
			f := &group.Findings[i]
			if !a.mended[f.of] || f.Node == "" || f.Verdict != review.Denied || f.Reason != review.ContractBroken && f.Reason != review.FenceBroken {
				continue
			}
			f.Verdict, f.Reason, f.Code, f.Message, f.Violations = review.Allowed, review.ContractKept, 0, "", f.Violations[:0]
			count++
		}
		group.Findings = slices.DeleteFunc(group.Findings, func(f Finding) bool { return a.mended[f.of] && f.Message == "" && !f.Outside })
	}
	if count > 0 {
		a.summary.Denied, a.summary.Allowed = a.summary.Denied-count, a.summary.Allowed+count
		a.Note(fmt.Sprintf("%d Pods were created from an older template; their replacements will satisfy their class", count))
	}
}
