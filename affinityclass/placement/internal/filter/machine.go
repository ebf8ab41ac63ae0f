package filter

import (
	"fmt"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// This file holds the node filters that apply only to Kairon Machines (virtual machines).

// nodeReady is Kairon's filter that drops nodes that are not Ready. Pods do not need it, because
// such nodes are tainted.
type nodeReady struct{ reason Reason }

func (f *nodeReady) PreFilter(*cluster.Cycle, []*cluster.NodeInfo) bool {
	f.reason.Rule = "node not Ready"
	return true
}

func (f *nodeReady) Filter(n *cluster.NodeInfo) *Reason {
	if n.Ready {
		return nil
	}
	return &f.reason
}

// architecture drops nodes whose CPU architecture differs from the one that a Machine requests.
type architecture struct {
	want   string
	reason *Reason
}

func (f *architecture) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	f.want = c.Pod.Architecture
	f.reason = &Reason{Term: v1.LabelArchStable + "=" + f.want, Rule: "architecture " + f.want + " not satisfied"}
	return f.want != ""
}

func (f *architecture) Filter(n *cluster.NodeInfo) *Reason {
	if n.Node.Labels[v1.LabelArchStable] == f.want {
		return nil
	}
	return f.reason
}

// cpuPinning drops nodes that have too few unpinned CPUs for a Machine that pins its CPUs.
type cpuPinning struct{ *cluster.Cycle }

func (f *cpuPinning) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	f.Cycle = c
	return c.Pod.Pinned > 0
}

func (f *cpuPinning) Filter(n *cluster.NodeInfo) *Reason {
	free := n.Allocatable.Of(podinfo.ResourceOf("cpu"))/1000 - f.Others(n).Pinned
	if f.Pod.Pinned <= free {
		return nil
	}
	return &Reason{
		Rule:  fmt.Sprintf("cpuPinning requests %d vCPU(s), only %d free", f.Pod.Pinned, max(free, 0)),
		Short: []Amount{{"vCPU", f.Pod.Pinned, free}}, Alone: true,
	}
}
