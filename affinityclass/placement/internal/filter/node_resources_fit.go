package filter

import (
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// nodeResourcesFit is everything that the Pod requests of a node's allocatable
// resources, and one more Pod. The first that is short names the node.
type nodeResourcesFit struct {
	*cluster.Cycle
	requests           []resourceRequest
	reasons[[2]Amount] // of nodes that are short of no more than two
}

type resourceRequest struct {
	podinfo.ResourceAmount
	devices bool // a device class may have it
}

func (f *nodeResourcesFit) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	f.Cycle, f.reasons, f.requests = c, reasons[[2]Amount]{}, make([]resourceRequest, 0, len(c.Pod.Requests))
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
		if r.Amount > free && (!r.devices || all != 0) { // one that the node has none of may come from a device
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
	return f.of(few, write)
}
