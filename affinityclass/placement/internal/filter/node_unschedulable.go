package filter

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// nodeUnschedulable implements kube-scheduler's NodeUnschedulable filter. It drops cordoned nodes
// unless the Pod tolerates the unschedulable taint. For a Kairon Machine (a virtual machine), no toleration helps.
// Source: NodeUnschedulable.Filter of its plugin nodeunschedulable, v1.37.2.
type nodeUnschedulable struct{ reason *Reason }

func (f *nodeUnschedulable) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	if c.Pod.Kind != podinfo.Machine && c.Pod.ToleratesCordon() {
		return false
	}
	return slices.ContainsFunc(c.Order, func(n *cluster.NodeInfo) bool { return n.Unschedulable })
}

func (f *nodeUnschedulable) Filter(n *cluster.NodeInfo) *Reason {
	if !n.Unschedulable {
		return nil
	}
	if f.reason == nil {
		f.reason = &Reason{Rule: "node unschedulable", Remedy: "uncordon the node"}
	}
	return f.reason
}
