package surge

import (
	"fmt"
	"maps"
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// This file computes the resource requests of the placeholder Pod, which reserves capacity for the
// Pods that a drain will evict. "The candidate" is the node to be drained.

// Mode selects the size of the placeholder. It affects only the resource requests.
type Mode string

const (
	// DrainSized requests the total of the evicted Pods' requests.
	DrainSized Mode = "drain-sized"
	// WholeNode requests the candidate's allocatable resources minus its DaemonSet and static Pods.
	// It covers cpu, memory and any other resource that the evicted Pods request. This narrows the
	// set of nodes that fit the placeholder, but they are not necessarily empty.
	WholeNode Mode = "whole-node"
)

// Reservation holds a placeholder's requests and the figures they were derived from.
type Reservation struct {
	Mode Mode
	// Pods is the number of Pods that must move. A placeholder is needed if it is positive, even if
	// the Pods request nothing.
	Pods  int
	Drain placement.Amounts // total requests of those Pods
	Limit placement.Amounts // the candidate's allocatable minus its DaemonSet and static Pods
	// Requests is what the placeholder requests. It is nil if there is nothing to reserve. It is also nil if
	// Refused is not empty, because a placeholder without a refused resource would be misleading.
	Requests placement.Amounts
	// Clamped is the amount by which Drain exceeds Limit, for each resource where it does.
	Clamped placement.Amounts
	Refused []Refusal // sorted by resource
}

// Refusal is a resource that cannot be reserved because the candidate's limit for it is not
// positive.
type Refusal struct {
	Resource v1.ResourceName
	Limit    int64 // at most 0
}

// String describes the refusal for display.
func (r Refusal) String() string {
	return fmt.Sprintf("%s: the node's allocatable minus its DaemonSet and static Pods is %s, so none can be reserved; "+
		"this applies only to this node and resource: another node type or fewer DaemonSets may leave room, "+
		"and these examples are not exhaustive",
		r.Resource, formatQuantity(r.Resource, r.Limit))
}

// Reserve sizes the placeholder for a candidate.
func Reserve(c *Candidate, mode Mode) *Reservation {
	r := &Reservation{Mode: mode, Pods: len(c.Reschedulable()), Drain: c.drainRequests(), Limit: c.reservableResources()}
	if r.Pods == 0 {
		return r
	}
	r.findRefusals()
	if len(r.Refused) == 0 {
		r.clampToLimit(r.desiredRequests())
	}
	return r
}

// findRefusals records the requested resources whose limit is not positive. In WholeNode mode, it
// checks cpu and memory if the Pods request nothing.
func (r *Reservation) findRefusals() {
	requested := slices.Sorted(maps.Keys(r.Drain))
	if len(requested) == 0 && r.Mode == WholeNode {
		requested = wholeNodeResources()
	}
	for _, name := range requested {
		if limit := r.Limit[name]; limit <= 0 {
			r.Refused = append(r.Refused, Refusal{name, limit})
		}
	}
}

// desiredRequests returns the requests for the mode, before they are capped at the limit.
func (r *Reservation) desiredRequests() placement.Amounts {
	wanted := maps.Clone(r.Drain)
	if r.Mode != WholeNode {
		return wanted
	}

	// Raise cpu, memory and every other requested resource to its limit. A request that is already above the limit
	// stays, so that clampToLimit can record the excess.
	for _, name := range slices.Concat(wholeNodeResources(), slices.Collect(maps.Keys(r.Drain))) {
		if limit := r.Limit[name]; limit > wanted[name] {
			wanted[name] = limit
		}
	}
	return wanted
}

// wholeNodeResources returns the resources that WholeNode always reserves in full.
func wholeNodeResources() []v1.ResourceName {
	return []v1.ResourceName{v1.ResourceCPU, v1.ResourceMemory}
}

// Unlimited returns those of cpu and memory that a WholeNode placeholder does not request. It omits a
// resource if the candidate has no positive Limit for it and the Pods do not request it.
func (r *Reservation) Unlimited() []v1.ResourceName {
	if r.Mode != WholeNode || !r.Reserves() {
		return nil
	}
	return slices.DeleteFunc(wholeNodeResources(), func(name v1.ResourceName) bool { return r.Limit[name] > 0 || r.Drain[name] > 0 })
}

// clampToLimit sets Requests to wanted, capped at Limit.
func (r *Reservation) clampToLimit(wanted placement.Amounts) {
	r.Requests = placement.Amounts{}
	r.Clamped = placement.Amounts{}
	for name, amount := range wanted {
		limit := r.Limit[name]
		r.Requests[name] = min(amount, limit)
		if amount > limit {
			r.Clamped[name] = amount - limit
		}
	}
}

// Reserves reports whether a placeholder is needed and can be built. A placeholder without requests
// still reserves a Pod slot.
func (r *Reservation) Reserves() bool { return r.Pods > 0 && len(r.Refused) == 0 }

// Extra returns the amount by which Requests exceeds Drain.
func (r *Reservation) Extra() placement.Amounts {
	extra := placement.Amounts{}
	for name, amount := range r.Requests {
		if amount > r.Drain[name] {
			extra[name] = amount - r.Drain[name]
		}
	}
	return extra
}

func formatQuantity(name v1.ResourceName, amount int64) string {
	q := placement.Quantity(name, amount)
	return q.String()
}

// Budget is a resource limit set by the user, such as a node pool's, and its current usage.
type Budget struct{ Limit, InUse placement.Amounts }

// Nodes is the resource by which a Budget limits the number of nodes. A reservation counts as one.
const Nodes v1.ResourceName = "nodes"

// Headroom is the result of checking a reservation against a Budget.
type Headroom string

const (
	// Sufficient means that the reservation currently fits within the limit.
	Sufficient Headroom = "Sufficient"
	// InsufficientHeadroom means that the reservation would exceed the limit.
	InsufficientHeadroom Headroom = "InsufficientHeadroom"
)

// Check compares a reservation with the budget and returns the excess for each resource. The result
// is advisory, because usage can change before the placeholder is created.
func (b *Budget) Check(r *Reservation) (Headroom, placement.Amounts) {
	needed := placement.Amounts{Nodes: 1}
	needed.Add(r.Requests)

	short := placement.Amounts{}
	for name, limit := range b.Limit {
		excess := needed[name] + b.InUse[name] - limit
		if needed[name] > 0 && excess > 0 {
			short[name] = excess
		}
	}

	if len(short) > 0 {
		return InsufficientHeadroom, short
	}
	return Sufficient, nil
}
