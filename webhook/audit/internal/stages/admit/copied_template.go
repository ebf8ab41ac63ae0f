package admit

import (
	"context"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/audit/internal/evaluate"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// verdictOfCopiedTemplate revises v, the verdict on an existing Pod, if its template was copied from an injected Pod.
// v assumes that the Pod's replacement lacks the earlier injection. But such a template has those constraints itself,
// and the server keeps them once they are outdated.
func verdictOfCopiedTemplate(ctx context.Context, e *evaluate.Evaluator, in *inventory.Inventory, pod *inventory.Subject, v *review.Verdict) *review.Verdict {
	if !pod.Request.Stored || v.Facts.Reverted == nil || pod.IsDaemonPod() {
		return v
	}

	for _, t := range in.ControllersOf(pod) {
		if len(t.Requests) != 1 || t.Requests[0].Pod.Metadata.Annotations[affinityclass.InjectedAnnotation] == "" {
			continue
		}
		ofTemplate := new(e.Verdict(ctx, new(*t.Requests[0])))
		if ofTemplate.Facts.Reverted == nil && evaluate.RankOf(ofTemplate) > evaluate.RankOf(v) {
			return ofTemplate
		}
	}
	return v
}
