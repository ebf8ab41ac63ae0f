package admit

import (
	"context"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/audit/internal/evaluate"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
)

// Edited evaluates a workload as if its author had given source, which is its template or its Pod, the constraints
// of pod. It returns a copy of the workload in which the edited source replaces every Pod, and that source. Both
// are nil if the new Pods would violate the policy.
func Edited(ctx context.Context, e *evaluate.Evaluator, r *Result, source *Item, pod *corev1.Pod) (*Workload, *Item) {
	request := *source.Review.Request
	spec := &request.Pod.Spec
	request.Pod.Metadata.Annotations, spec.SchedulingGates = pod.Annotations, nil
	spec.Constraints, spec.Tolerations, spec.TopologySpreadConstraints = affinityclass.ConstraintsOf(&pod.Spec), pod.Spec.Tolerations, pod.Spec.TopologySpreadConstraints
	spec.NodeName = pod.Spec.NodeName
	isDaemonSet := source.Workload.Kind == inventory.DaemonSet && request.Template != nil
	if isDaemonSet { // without a UID, it is injected as when it is applied
		request.Template = new(*request.Template)
		request.Template.Owner = new(*request.Template.Owner)
		request.Template.Owner.UID = ""
	}
	v := e.VerdictOnCreation(ctx, &request)
	if v.Wrong() && source.Governed {
		return nil, nil
	}
	edited := *source
	edited.Subject = new(*source.Subject)
	edited.Request, edited.Review = &request, &Review{Request: &request, Verdict: &v, Next: &v}
	edited.Replacement, edited.older = &edited, true // the running Pods no longer show the constraints of the template

	w := *source.Workload
	w.Items, w.DaemonPods = nil, nil
	for _, it := range source.Workload.Items {
		copied := *it
		copied.Replacement, copied.older = &edited, true
		w.Items = append(w.Items, &copied)
	}
	if isDaemonSet { // its controller chooses the nodes again
		w.Items[0] = &edited
		buildDaemonPods(ctx, e, r, &w)
	}
	return &w, &edited
}
