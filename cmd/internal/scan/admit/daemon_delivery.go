package admit

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
)

// A release is a Flux HelmRelease. Its class is delivered if the release passes it to the chart, which renders it into the
// Pod templates. "The change" is an edit of the cluster whose effect the scan predicts.

// Delivery describes how a DaemonSet depends on its chart for the class of its release. This matters most for a node agent,
// a DaemonSet with hostNetwork or a hostPath volume, because the webhook never injects that class into it.
type Delivery struct {
	// Form identifies the way in which the chart gets the class. It is empty if the chart does not get it.
	Form string
	// NarrowsTo names the class if the chart gets it, and the DaemonSet selects nodes outside it. Outside counts those nodes.
	NarrowsTo string
	Outside   int
	// FollowsClass is true for a node agent whose template has the class that was delivered before the change.
	FollowsClass bool
	// LeavesClass names the class if the chart does not have it, and the DaemonSet would select other nodes once its
	// template loses the constraints that were delivered before the change.
	LeavesClass string
}

// examineDelivery returns the Delivery of a DaemonSet. top is its topmost release, or nil.
func examineDelivery(ctx context.Context, e *evaluate.Evaluator, t *inventory.Controller, top *lineage.Object) Delivery {
	class := e.ClassOfRelease(top)
	if !e.PredictsChange() || class == nil {
		return Delivery{}
	}
	template := t.Daemon.Pod
	delivered := e.Change.Delivered[inventory.ReleaseName(top)]
	hasDeliveredClass := delivered != nil && len(delivered.Check(template.Spec.Constraints)) == 0

	if form := deliveryForm(e.Lineage(ctx, t.Owner)); form != "" {
		result := Delivery{Form: form, FollowsClass: hasDeliveredClass && template.MayBeNodeAgent()}
		for _, node := range constraints.DaemonNodes(ctx, restartedTemplate(ctx, e, t, template), e.Nodes()) {
			if !class.Has(node) {
				result.NarrowsTo = class.Name()
				result.Outside++
			}
		}
		return result
	}

	if !hasDeliveredClass {
		return Delivery{}
	}

	// The chart no longer gets the class, so find the nodes that the template selects without it.
	template.Edit(func(pod *corev1.Pod) {
		*pod = *pod.DeepCopy()
		constraints.RemoveClass(pod, delivered)
	})

	selected := constraints.DaemonNodes(ctx, restartedTemplate(ctx, e, t, template), e.Nodes())
	isOutside := func(node *corev1.Node) bool { return !class.Has(node) }
	if len(selected) == 0 || slices.ContainsFunc(selected, isOutside) {
		return Delivery{LeavesClass: class.Name()}
	}
	return Delivery{}
}

// deliveryForm returns the Form of the nearest release, whose chart renders the DaemonSet. It includes the value paths,
// because a new path can reach another template.
func deliveryForm(outcome lineage.Outcome) string {
	for _, branch := range lineage.Branches(outcome) {
		releases := branch.Releases()
		if len(releases) == 0 || policy.DeliveredClass(releases[0]) == "" {
			continue
		}

		annotations := releases[0].Annotations
		if len(delivery.Delivered(annotations[delivery.RecordAnnotation])) == 0 { // the other forms record the class
			return string(delivery.Scheduling)
		}
		return annotations[delivery.FormAnnotation] + ":" + annotations[delivery.ValuesAnnotation]
	}
	return ""
}
