package admit

import (
	"context"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// Edited evaluates a workload as if its author had edited it. source is the template or Pod that is edited, and
// pod has the new constraints.
//
// Edited returns a copy of the workload and the edited copy of source, which is the Replacement of the workload's
// Pods. Both are nil if the new Pods would violate the policy. A violation is ignored if source is not Governed,
// because the API server then does not call the webhook.
func Edited(ctx context.Context, e *evaluate.Evaluator, r *Admission, source *Item, pod *corev1.Pod) (*Workload, *Item) {
	// 1. Evaluate the source with the new constraints.
	request := *source.Review.Evaluated
	request.Pod.Metadata.Annotations = pod.Annotations
	request.Pod.Spec.Placement = decoded.PlacementOf(&pod.Spec)
	request.Pod.Spec.SchedulingGates = nil // a gated Pod gets its final verdict only once the gates are removed

	isDaemonSet := source.Workload.Kind == inventory.DaemonSet && request.Template != nil
	if isDaemonSet {
		// The webhook injects the template of a DaemonSet only when the DaemonSet is written, as it would be for this
		// edit. An owner without a UID stands for such a write.
		request.Template = new(*request.Template)
		request.Template.Owner = new(*request.Template.Owner)
		request.Template.Owner.UID = ""
	}

	var v review.Verdict
	readVolumes := e.ReadsVolumes(func(watched *evaluate.Evaluator) { v = watched.VerdictOnCreation(ctx, &request) })
	hasViolation := v.HasViolation() // denied or only tolerated
	if hasViolation && source.Governed {
		return nil, nil
	}

	// 2. Copy the source, and give the copy the new request and verdict.
	edited := *source
	edited.Subject = new(*source.Subject) // copied, because the next line sets a field of the embedded Subject
	edited.Request = &request
	// NextVerdict differs from Verdict only for a gated Pod, and step 1 removed the gates.
	edited.Review = &Review{Evaluated: &request, Verdict: &v, NextVerdict: &v}
	if readVolumes {
		reviewOrdinals(ctx, e, edited.Review)
	}
	edited.Replacement = &edited
	// On the source of new Pods, older has a second meaning: no running Pod was built from this version of it.
	// Without the flag, completePod could mistake a running Pod's old constraints for additions of other webhooks.
	edited.older = true

	// 3. Copy the workload. Its running Pods count as older, because they lack the new constraints.
	w := *source.Workload
	w.IsEdited = true
	w.Items = nil
	w.DaemonPods = nil
	for _, it := range source.Workload.Items {
		copied := *it
		copied.Replacement = &edited
		copied.older = true
		if isDaemonSet && it == source.Workload.Representative() {
			w.Items = append(w.Items, &edited)
		} else {
			w.Items = append(w.Items, &copied)
		}
	}

	if isDaemonSet { // its controller chooses the nodes again
		planDaemonPods(ctx, e, r, &w)
	}
	return &w, &edited
}
