package admit

import (
	"context"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// verdictWithOwnTemplate revises v, the verdict on an existing Pod, with the template that the Pod was built from.
//
// v assumes that the Pod's replacement lacks the Pod's spec.nodeName, and the constraints that its injection record
// lists. That is wrong if the template sets them, for example because it was copied from an injected Pod. The verdict on
// the template then replaces v if it is worse.
func verdictWithOwnTemplate(ctx context.Context, e *evaluate.Evaluator, in *inventory.Inventory, pod *inventory.Subject, v *review.Verdict) *review.Verdict {
	// A DaemonSet's template has the same injection as its Pods, and a gated Pod is evaluated as it is.
	if !pod.Request.Stored || pod.IsDaemonPod() || podrequest.IsGated(pod.Request) || v.Reason == review.Exempt {
		return v
	}
	template := findOwnTemplate(in, pod)
	if template == nil {
		return v
	}
	setsNode := template.Pod.Spec.NodeName != ""
	if !setsNode && !hasRecordedConstraint(template, pod) {
		return v
	}

	ofTemplate := new(e.Verdict(ctx, new(*template)))
	keepsConstraints := setsNode || ofTemplate.Facts.Reverted == nil // the webhook may remove a copied injection
	if keepsConstraints && evaluate.RankOf(ofTemplate) > evaluate.RankOf(v) {
		return ofTemplate
	}
	return v
}

// findOwnTemplate returns the template that an existing Pod was built from, or nil if the Inventory does not have it.
// A Deployment supplies the template of its current ReplicaSet.
func findOwnTemplate(in *inventory.Inventory, pod *inventory.Subject) *review.Request {
	controllers := in.ControllersOf(pod)
	if len(controllers) == 0 || controllers[0].OriginOf(pod.PodLabels()) == nextpod.Older {
		return nil
	}
	for _, t := range controllers {
		if len(t.Requests) == 1 && t.Status.Digest == controllers[0].Status.Digest {
			return t.Requests[0]
		}
	}
	return nil
}

// hasRecordedConstraint reports whether a template has a constraint that the injection record of a Pod lists.
func hasRecordedConstraint(template *review.Request, pod *inventory.Subject) bool {
	record := affinityclass.RecordedInjection(pod.PodAnnotations())
	if record == nil {
		return false
	}
	written := podrequest.Pod(template, nil)
	reverted := written.DeepCopy()
	record.Revert(reverted)
	return !constraints.Equal(written, reverted)
}
