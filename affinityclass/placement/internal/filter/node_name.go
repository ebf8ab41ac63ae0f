package filter

import "github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"

// nodeName implements kube-scheduler's NodeName filter. A Pod with spec.nodeName fits only that
// node.
// Source: Fits of its plugin nodename, v1.37.2.
type nodeName struct {
	name   string
	reason *Reason
}

func (f *nodeName) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	if c.Pod.NodeName == "" {
		return false
	}
	f.name = c.Pod.NodeName
	f.reason = &Reason{Term: "nodeName", Rule: "nodeName " + c.Pod.NodeName + " asked"}
	return true
}

func (f *nodeName) Filter(n *cluster.NodeInfo) *Reason {
	if n.Name == f.name {
		return nil
	}
	return f.reason
}
