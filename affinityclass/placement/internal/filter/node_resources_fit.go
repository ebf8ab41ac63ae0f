package filter

import (
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// nodeResourcesFit implements kube-scheduler's NodeResourcesFit filter. The node must have room for
// the Pod's requests and a free Pod slot. The summary names the first insufficient resource.
// Source: fitsRequest of its plugin noderesources, v1.37.2.
type nodeResourcesFit struct {
	*cluster.Cycle
	requests               []resourceRequest
	reasonCache[[2]Amount] // cached for nodes that are short of at most two resources
}

type resourceRequest struct {
	podinfo.ResourceAmount
	devices bool // a DeviceClass provides this resource
}

func (f *nodeResourcesFit) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	f.Cycle = c
	f.reasonCache = reasonCache[[2]Amount]{}

	f.requests = make([]resourceRequest, 0, len(c.Pod.Requests))
	for _, request := range c.Pod.Requests {
		if c.Profile.Ignores(request.Name) {
			continue
		}
		// cpu, memory and ephemeral-storage each have their own Number. All other resources share FixedResources.
		isExtended := request.Number == podinfo.FixedResources
		f.requests = append(f.requests, resourceRequest{ResourceAmount: request, devices: isExtended && c.Storage.DeviceResource(request.Name)})
	}
	return true // never skip Filter, because even a Pod without requests needs a Pod slot
}

// appendShortages appends the resources of which the node has too little.
func (f *nodeResourcesFit) appendShortages(short []Amount, n *cluster.NodeInfo) []Amount {
	used := f.Others(n) // the load on the node, without the Pod itself
	for i := range f.requests {
		r := &f.requests[i]
		allocatable := n.Allocatable.Of(r.Resource)
		if r.devices && allocatable == 0 {
			continue // a device may provide the resource
		}
		if free := allocatable - used.Of(r.Resource); r.Amount > free {
			short = append(short, Amount{Resource: r.Name, Need: r.Amount, Have: free})
		}
	}

	needsPodSlot := f.Pod.Kind == podinfo.Pod // a Kairon Machine (a virtual machine) takes none
	if freeSlots := n.MaxPods - used.Count; needsPodSlot && freeSlots < 1 {
		short = append(short, Amount{Resource: string(v1.ResourcePods), Need: 1, Have: freeSlots})
	}
	return short
}

func (f *nodeResourcesFit) passes(n *cluster.NodeInfo) bool {
	var buffer [2]Amount
	return len(f.appendShortages(buffer[:0], n)) == 0
}

func (f *nodeResourcesFit) Filter(n *cluster.NodeInfo) *Reason {
	// short uses cacheKey as its backing array, so appending the first two shortages also fills in the key. That
	// avoids an allocation for each node.
	var cacheKey [2]Amount
	short := f.appendShortages(cacheKey[:0], n)
	if len(short) == 0 {
		return nil
	}

	newReason := func() *Reason { return &Reason{Short: slices.Clone(short), Alone: len(short) == 1} }
	if len(short) > len(cacheKey) {
		return newReason() // the key cannot hold all shortages, so the reason is not cached
	}
	return f.get(cacheKey, newReason)
}
