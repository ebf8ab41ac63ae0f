package admit

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/evaluate"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/walk"
)

// Delivery reports whether a DaemonSet depends on its chart for the class of its release. A node agent does, because that
// class is never injected into it.
type Delivery struct {
	ChartHasClass bool
	// LeavesClass names the class if the chart does not have it, and the DaemonSet would select other nodes once its
	// template loses the constraints that were delivered before the change.
	LeavesClass string
}

// examineDelivery returns the Delivery of a DaemonSet. top is its topmost release, or nil.
func examineDelivery(ctx context.Context, e *evaluate.Evaluator, t *inventory.Templates, top *lineage.Object) Delivery {
	class := e.ClassOfRelease(top)
	if e.Change == nil || class == nil {
		return Delivery{}
	}
	for _, branch := range walk.Branches(e.Lineage(ctx, t.Owner)) {
		// The nearest release is the one whose chart renders the DaemonSet.
		if releases := branch.Releases(); len(releases) > 0 && policy.DeliveredClass(releases[0]) != "" {
			return Delivery{ChartHasClass: true}
		}
	}

	template := t.Daemon.Pod
	delivered := e.Change.Delivered[inventory.ReleaseName(top)]
	if delivered == nil || len(delivered.Check(template.Spec.Constraints)) > 0 {
		return Delivery{}
	}
	decoded.Edit(&template, func(pod *corev1.Pod) {
		*pod = *pod.DeepCopy() // it shares memory with the stored template
		constraints.RemoveClass(pod, delivered)
	})

	selected := constraints.DaemonNodes(ctx, restartedTemplate(ctx, e, t, template), e.Nodes())
	isOutside := func(node *corev1.Node) bool { return !class.Has(node) }
	if len(selected) == 0 || slices.ContainsFunc(selected, isOutside) {
		return Delivery{LeavesClass: class.Name()}
	}
	return Delivery{}
}
