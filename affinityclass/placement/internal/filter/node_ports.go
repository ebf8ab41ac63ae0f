package filter

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
)

// nodePorts is host ports that another Pod on the node has: state, not capacity. The
// first port that is taken names the node, and of those that have it the first by name.
type nodePorts struct{ *cluster.Cycle }

func (f *nodePorts) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	f.Cycle = c
	return len(c.Pod.Ports) > 0
}

func (f *nodePorts) Filter(n *cluster.NodeInfo) *Reason {
	if !f.Spend(len(f.Pod.Ports) * n.PortsInUse()) {
		return nil
	}
	var reason *Reason
	for _, port := range f.Pod.Ports {
		by := slices.DeleteFunc(n.PortHolders(port), f.IsSelf)
		switch {
		case len(by) == 0:
		case reason != nil: // a second port is a second step
			reason.Mend = ""
			return reason
		default:
			reason = &Reason{
				Term: "hostPort " + port.String(), Rule: "host port " + port.String() + " taken", Blocking: slices.MinFunc(by, cluster.ByName).Key(),
			}
			if len(by) == 1 {
				reason.Mend = "free host port " + port.String()
			}
		}
	}
	return reason
}
