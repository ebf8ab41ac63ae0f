package admit

import (
	"context"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// verdictOfCopiedTemplate revises v, the verdict on an existing Pod, if its template was copied from a Pod into which the
// webhook had injected a class.
//
// v assumes that the webhook removes that earlier injection from the Pod's replacement (Facts.Reverted). But a copied
// template has the constraints itself, and the webhook keeps them once they are outdated. The verdict on the template
// then replaces v if it is worse.
func verdictOfCopiedTemplate(ctx context.Context, e *evaluate.Evaluator, in *inventory.Inventory, pod *inventory.Subject, v *review.Verdict) *review.Verdict {
	if !pod.Request.Stored || v.Facts.Reverted == nil || pod.IsDaemonPod() {
		return v
	}

	for _, t := range in.ControllersOf(pod) {
		hasCopiedTemplate := len(t.Requests) == 1 && t.Requests[0].Pod.Metadata.Annotations[affinityclass.InjectedAnnotation] != ""
		if !hasCopiedTemplate {
			continue
		}
		ofTemplate := new(e.Verdict(ctx, new(*t.Requests[0])))
		keepsInjection := ofTemplate.Facts.Reverted == nil
		if keepsInjection && evaluate.RankOf(ofTemplate) > evaluate.RankOf(v) {
			return ofTemplate
		}
	}
	return v
}
