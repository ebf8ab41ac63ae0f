package filter

import (
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// nodeResourcesFit implements kube-scheduler's NodeResourcesFit filter. The node must have room for
// the Pod's requests and a free Pod slot. The summary names the first insufficient resource.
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
	f.Cycle, f.reasonCache, f.requests = c, reasonCache[[2]Amount]{}, make([]resourceRequest, 0, len(c.Pod.Requests))
	for _, n := range c.Pod.Requests {
		if !c.Profile.Ignores(n.Name) {
			f.requests = append(f.requests, resourceRequest{n, n.Number == podinfo.FixedResources && c.Storage.DeviceResource(n.Name)})
		}
	}
	return true
}

func (f *nodeResourcesFit) Filter(n *cluster.NodeInfo) *Reason {
	var few [2]Amount
	short := few[:0]
	others := f.Others(n)
	for i := range f.requests {
		r := &f.requests[i]
		all := n.Allocatable.Of(r.Resource)
		free := all - others.Of(r.Resource)
		if r.Amount > free && (!r.devices || all != 0) { // if the node has none, a device may provide it
			short = append(short, Amount{r.Name, r.Amount, free})
		}
	}
	if room := n.MaxPods - others.Count; f.Pod.Kind == podinfo.Pod && room < 1 {
		short = append(short, Amount{string(v1.ResourcePods), 1, room})
	}
	write := func() *Reason { return &Reason{Short: slices.Clone(short), Alone: len(short) == 1} }
	switch {
	case len(short) == 0:
		return nil
	case len(short) > len(few):
		return write()
	}
	return f.get(few, write)
}
