package filter

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
)

// nodePorts implements kube-scheduler's NodePorts filter. A host port in use is a conflict, not a
// capacity shortage. The reason names the first such port and the first Pod, by name, that uses it.
// Source: fitsPorts of its plugin nodeports, v1.37.2.
type nodePorts struct{ *cluster.Cycle }

func (f *nodePorts) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	f.Cycle = c
	return len(c.Pod.Ports) > 0
}

func (f *nodePorts) Filter(n *cluster.NodeInfo) *Reason {
	if !f.Spend(len(f.Pod.Ports) * n.PortsInUse()) {
		return nil // the work limit is exceeded, so the caller discards the result
	}

	var reason *Reason
	for _, port := range f.Pod.Ports {
		holders := slices.DeleteFunc(n.PortHolders(port), f.IsSelf) // a Pod that this one replaces frees its ports
		if len(holders) == 0 {
			continue
		}
		if reason != nil { // an earlier port is taken too
			reason.Remedy = "" // Remedy names a single change that passes the filter, and now there is none
			return reason
		}

		reason = &Reason{
			Term:     "hostPort " + port.String(),
			Rule:     "host port " + port.String() + " taken",
			Blocking: slices.MinFunc(holders, cluster.ByName).Key(),
		}
		if len(holders) == 1 {
			reason.Remedy = "free host port " + port.String()
		}
	}
	return reason
}
