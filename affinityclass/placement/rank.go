package placement

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/filter"
)

// This file predicts the placement of several Pods in sequence, with the nodes ranked for each Pod.
// Each Pod is a Request. The placements go into an overlay, which is a copy-on-write view of the snapshot.

// Rank places the requests one at a time, by descending priority and then in the order given. Each
// request sees the placements and quota usage of the earlier ones. The previews are returned in
// placement order, ending with the first that exceeds Options.Limit. Preview.Index identifies the
// request. Rank does not modify the snapshot, and preempts Pods only with Options.Preempt.
func Rank(s *Snapshot, requests []*Request, options Options) []*Preview {
	return rankInOverlay(options.overlay(s), requests, options)
}

// byPriority returns the indexes of the requests in placement order.
func byPriority(s *cluster.Snapshot, requests []*Request) []int {
	order := make([]int, len(requests))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int {
		return cmp.Compare(s.Priority(requests[b]), s.Priority(requests[a]))
	})
	return order
}

func rankInOverlay(o *cluster.Overlay, requests []*Request, options Options) []*Preview {
	previews := make([]*Preview, 0, len(requests))
	progress := rolloutTracker{}
	preemption := newPreemption(o)
	for _, i := range byPriority(o.Snapshot, requests) {
		p := progress.preview(o, requests[i], options)
		if options.Preempt && p.Assumed() == "" && !p.Running && !p.Cut {
			p = cmp.Or(preemption.previewAfterPreemption(requests[i], options), p)
		}
		p.Index = i
		previews = append(previews, p)
		if p.Cut { // Options.Limit was exceeded
			return previews
		}

		// Let the later requests see this Pod. A Pod that keeps running is in the snapshot already.
		node := p.Assumed() // the best candidate, or "" if no node fits
		if node != "" && !p.Running {
			o.Spend(len(requests[i].Labels)) // counts against Options.Limit, because placing a Pod copies its labels
			assumePlaced(o, requests[i], node)
		}
	}

	if options.Retry {
		retryUnplaced(o, requests, previews, options)
	}
	return previews
}

// retryUnplaced imitates kube-scheduler, which queues an unschedulable Pod again when another Pod gets a node. It
// replaces the previews of the requests that now fit.
func retryUnplaced(o *cluster.Overlay, requests []*Request, previews []*Preview, options Options) {
	for at, first := range previews {
		r := requests[first.Index]
		if first.Assumed() != "" || first.Running || !mayWaitForOthers(r) {
			continue
		}

		second := buildPreview(o, r, options)
		if node := second.Assumed(); node != "" {
			second.Index = first.Index
			previews[at] = second
			assumePlaced(o, r, node)
		}
	}
}

// mayWaitForOthers reports whether placing another Pod can make a node feasible for a request.
func mayWaitForOthers(r *Request) bool {
	return len(r.RequiredAffinity)+len(r.Spread) > 0 || r.Binary.Requires()
}

// assumePlaced adds a Pod to a node in the overlay, charges its quotas and binds its pending
// claims.
func assumePlaced(o *cluster.Overlay, r *Request, nodeName string) *cluster.Placed {
	o.ClaimQuota(r, charge, o.OwnUsage(r))
	filter.Reserve(o, r, o.NodeOf(nodeName))
	return cluster.PlaceIn(o, r, nodeName)
}

// ClaimQuota multiplies the usage of a request by one of these.
const (
	charge  = 1
	release = -1
)

// Preview predicts the placement of one request.
func (s *Snapshot) Preview(r *Request, options Options) *Preview {
	return buildPreview(options.overlay(s), r, options)
}
