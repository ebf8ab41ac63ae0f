package evaluate

import (
	"context"

	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// WriterCaveat says what a report has not evaluated about a DaemonSet for which DependsOnWriter is true.
const WriterCaveat = "a node agent gets every node only if a user with cluster-wide permissions applies it, which was assumed"

// DependsOnWriter reports whether the request is for the template of a node agent that would get fewer nodes if a user of
// one namespace wrote it. Every verdict assumes that an admin does, so a report on a manifest must say that.
func (e *Evaluator) DependsOnWriter(ctx context.Context, request *review.Request) bool {
	if request.Template == nil || !podrequest.IsNodeAgent(request) {
		return false
	}

	byAdmin := *request
	byAdmin.Template = request.Template.AsWritten()
	byTeam := byAdmin
	byTeam.Pod.Metadata.Annotations = decoded.WithEntry(request.Pod.Metadata.Annotations, affinityclass.NodeAgentAnnotation, "false")

	asAgent, asOrdinary := e.Verdict(ctx, &byAdmin), e.Verdict(ctx, &byTeam)
	if asOrdinary.HasViolation() {
		return !asAgent.HasViolation()
	}
	return !equality.Semantic.DeepEqual(requiredNodes(byAdmin.Pod, &asAgent), requiredNodes(byTeam.Pod, &asOrdinary))
}

// requiredNodes returns the node constraints that a Pod has after the injection of a verdict.
func requiredNodes(pod review.Pod, v *review.Verdict) []any {
	pod.Edit(v.Facts.Reverted.Revert)
	pod.Edit(v.Facts.Injection.Apply)
	return []any{pod.Spec.NodeSelector, pod.Spec.RequiredNodeAffinity()}
}
