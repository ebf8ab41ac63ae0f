package audit

import (
	"cmp"
	"errors"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit/internal/owners"
	"github.com/cozystack/affinityclass/webhook/review"
)

// RefusedOwner returns the kind of owner that the server may not read, if that is behind the verdict.
// It returns "" if there is another cause, such as the caller's own RBAC permissions.
func (s *Standing) RefusedOwner() string {
	refusal, ok := errors.AsType[owners.RefusalError](s.evaluation.verdict.Facts.Err)
	if !ok || s.Reason != review.OwnerForbidden || !errors.Is(refusal, lineage.ErrForbidden) {
		return ""
	}
	return refusal.Kind.String()
}

// requestSeenByServer converts a request for a template whose kind the server may not read into a
// request for a Pod of that template. Otherwise the owner walk would start at the workload and skip
// the read that fails on the server. Other requests are returned unchanged.
func (e *Evaluator) requestSeenByServer(request *review.Request) *review.Request {
	if request.Template == nil || request.ReservedNodesOnly || e.options.Refusal == nil || e.options.Refusal(request.Template.Owner.GroupKind) == nil {
		return request
	}
	of := request.Template.Owner
	sent := &review.Request{Namespace: request.Namespace, Pod: request.Pod, Mode: request.Mode, Now: request.Now, Creator: request.Creator, BeforeMutation: true}
	sent.Pod.Metadata.GenerateName = of.Name + "-"
	sent.Pod.Metadata.OwnerReferences = []metav1.OwnerReference{{ // the owner is never read, so any version and UID will do
		APIVersion: of.WithVersion("v1").GroupVersion().String(), Kind: of.Kind, Name: of.Name, UID: cmp.Or(of.UID, "new"), Controller: new(true),
	}}
	return sent
}
