package admit

import (
	"context"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// Edit is a workload after a proposed edit. It consists of copies, so the scan's own Items do not change.
type Edit struct {
	Workload *Workload
	// Source is the edited template, or the edited Pod if there is no template. All new Pods are built from it.
	Source *Item
}

// Edited evaluates a workload as if its author had given source, its template or Pod, the annotations and the placement
// constraints of pod. A scan tries a fix in this way before it offers it.
//
// Edited returns false if the new Pods would violate the policy, even if the namespace's mode would tolerate that.
func Edited(ctx context.Context, e *evaluate.Evaluator, r *Admission, source *Item, pod *corev1.Pod) (Edit, bool) {
	// 1. Build the request for the edited source.
	request := *source.Review.Evaluated
	request.Pod.Metadata.Annotations = pod.Annotations
	request.Pod.Spec.Placement = decoded.PlacementOf(&pod.Spec)
	request.Pod.Spec.SchedulingGates = nil // a gated Pod gets its final verdict only once the gates are removed

	isDaemonTemplate := source.Workload.Kind == inventory.DaemonSet && request.Template != nil
	if isDaemonTemplate { // the edit writes the DaemonSet, so the webhook injects its template
		request.Template = request.Template.AsWritten()
	}

	// 2. Evaluate it. A violation counts only if the API server calls the webhook.
	watched, hasReadVolumes := e.WatchVolumes()
	verdict := watched.VerdictOnCreation(ctx, &request)
	if source.Governed && verdict.HasViolation() {
		return Edit{}, false
	}
	reviewed := &Review{Evaluated: &request, Verdict: &verdict, NextVerdict: &verdict} // the two differ only for a gated Pod
	if hasReadVolumes() {
		reviewOrdinals(ctx, e, reviewed)
	}

	// 3. Copy the source, with the new request and its review.
	edited := new(*source)
	edited.Subject = new(*source.Subject) // Request is a field of the embedded Subject
	edited.Request = &request
	edited.Review = reviewed
	edited.Replacement = edited
	edited.hasNoPodsYet = true

	// 4. Copy the workload. The edit is a new revision, which replaces all of its Items.
	w := new(*source.Workload)
	w.IsEdited = true
	w.Items = nil
	w.DaemonPods = nil
	for _, it := range source.Workload.Items {
		replaced := new(*it)
		replaced.Replacement = edited
		replaced.older = true
		w.Items = append(w.Items, replaced)
	}

	// 5. The controller of a DaemonSet chooses the nodes again. planDaemonPods reads the template from the first Item.
	if isDaemonTemplate {
		w.Items[0] = edited
		planDaemonPods(ctx, e, r, w)
	}
	return Edit{Workload: w, Source: edited}, true
}
