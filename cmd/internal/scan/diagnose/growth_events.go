package diagnose

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file says what an autoscaler's Event about one Pod means for its workload and its class. A promise is an
// autoscaler's decision to add a node, and a refusal is its decision to add none.
//
// If both autoscalers run, a promise by either is enough, and only a refusal by the Pod's own autoscaler counts.
// Karpenter does not report every nomination, so "status" can keep failing until the node arrives.

// findPromises fills d.promises and d.scalingUp.
func findPromises(d *Diagnosis) {
	for _, it := range d.Items {
		events := d.Inventory.ScaleUpsOf(it.Subject)
		if events.Promise() == nil {
			continue
		}
		d.scalingUp[d.LimitOf(it).String()] = events

		promises := d.promises[it.Workload]
		if inventory.PromisesNode(events.ClusterAutoscaler) {
			promises.ClusterAutoscaler = events.ClusterAutoscaler
		}
		if inventory.PromisesNode(events.Karpenter) {
			promises.Karpenter = laterEvent(promises.Karpenter, events.Karpenter)
		}
		d.promises[it.Workload] = promises
	}
}

// scaleUpsOf returns the decisions that apply to a Pod or template. While a node is on its way for one Pod, the rest of
// the workload is expected to get nodes too. Karpenter limits the rate of its nominations, so the
// nomination of a sibling replaces even an earlier refusal of the Pod itself.
func scaleUpsOf(d *Diagnosis, it *admit.Item) inventory.ScaleUps {
	own, siblings := d.Inventory.ScaleUpsOf(it.Subject), d.promises[it.Workload]
	return inventory.ScaleUps{
		ClusterAutoscaler: cmp.Or(own.ClusterAutoscaler, siblings.ClusterAutoscaler),
		Karpenter:         laterEvent(own.Karpenter, siblings.Karpenter),
	}
}

// laterEvent returns a, unless b is later. Either can be nil.
func laterEvent(a, b *corev1.Event) *corev1.Event {
	if a == nil || b != nil && a.LastTimestamp.Before(&b.LastTimestamp) {
		return b
	}
	return a
}

// isFixedPool reports whether an Event, which may be nil, only confirms that a limit is not meant to grow.
// cluster-autoscaler also refuses the Pods that queue for room in such a pool.
func isFixedPool(event *corev1.Event, limit nodelimit.Limit) bool {
	return event != nil && event.Reason == inventory.ScaleUpRefused && !limit.ScalesFromZero()
}

// dropPromisesBesideRefusals removes the findings that expect a node for a workload of which a Pod was refused.
func dropPromisesBesideRefusals(d *Diagnosis) {
	refused := map[*admit.Workload]bool{}
	for it, g := range d.growth {
		if g.IsRefused() {
			refused[it.Workload] = true
		}
	}
	d.Findings = slices.DeleteFunc(d.Findings, func(f *Finding) bool { return f.Kind == AwaitsAutoscaler && refused[f.Item.Workload] })
}
