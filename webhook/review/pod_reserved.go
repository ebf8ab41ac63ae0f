package review

import (
	"context"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/webhook/internal/pod/advise"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

// reviewReservedNodes evaluates a request that is ReservedNodesOnly. old is nil unless it is an update.
//
// An update that adds a toleration for reserved nodes must itself rule out those nodes, even if the Pod is exempt,
// because only a new Pod gets an exclusion. These reviews are not in the review log, so "affinityctl replay" does
// not repeat them.
func reviewReservedNodes(ctx context.Context, g *gather.Gatherer, req *Request, old *Pod) Verdict {
	kind := req.kindForValidation()
	// A restored Pod that waits is checked when it loses its gate. A failed read must not cost it its data now.
	if old == nil && req.as(kind).HasRestoreGate() {
		return Verdict{Kind: NotGoverned, Reason: NoClass}
	}
	if old != nil {
		// Removing the last gate lets the Pod be scheduled, so all its tolerations count. Any other update can
		// reach reserved nodes only by adding tolerations. It is a TolerationChange, even if it adds none.
		if removesLastGate(&req.Pod, old) {
			kind = gather.GateRemoval
		} else {
			kind = gather.TolerationChange
		}
	}

	// run is a decisionFunc. It uses input instead of req, because decideRequest may merge the tolerations of a
	// RuntimeClass into input. It needs no evaluator, because it applies no class and simulates no injection.
	run := func(reads *gather.Reads, input *gather.Request, _ evaluator) *advise.Outcome {
		if kind == gather.TolerationChange {
			return decideReservedNodes(reads, input, addedTolerations(&input.Pod, old))
		}
		return decideReservedNodes(reads, input, input.Pod.Spec.Tolerations)
	}
	o := decideRequest(ctx, g, req, req.as(kind), run)
	return withDecision(advise.OnReservedNodes(o), o)
}

// decideReservedNodes is the whole decision on whether the tolerations could take a Pod to reserved nodes.
func decideReservedNodes(reads *gather.Reads, req *gather.Request, tolerations []corev1.Toleration) *advise.Outcome {
	evaluate := func(d *gather.Description) *advise.Outcome {
		return &advise.Outcome{Pod: d, Decision: decide.ReservedNodesOnly(d, tolerations)}
	}

	// 1. A node's mirror of a static Pod is not governed.
	if req.IsMirrorPod() {
		return &advise.Outcome{Pod: &gather.Description{Request: req}, Decision: decide.Mirror()}
	}

	// 2. Most Pods stay off reserved nodes, which the cached policy shows without their owners.
	o := evaluate(reads.Reservations(req))
	if len(o.Decision.Finding.Violations) == 0 {
		return o
	}

	// 3. Walk the owners, because an exemption may select the Pod by its application.
	o = evaluate(reads.ReservationsWithOwners(o.Pod))

	// 4. The cache may be stale, so confirm a denial with a live read.
	if o.Decision.NeedsLiveRead() {
		o = evaluate(reads.LiveReservations(o.Pod))
	}
	return o
}
