package filter

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
)

// nodePorts implements kube-scheduler's NodePorts filter. A host port in use is a conflict, not a
// capacity shortage. The reason names the first such port and the first Pod, by name, that uses it.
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
		case reason != nil: // with two conflicts there is no single fix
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
