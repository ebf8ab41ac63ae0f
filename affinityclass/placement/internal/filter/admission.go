package filter

import "github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"

// admission rejects every node for a Pod that would not be created.
type admission struct{ reason *Reason }

func (f *admission) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	f.reason = &Reason{Rule: "the Pod would be rejected: " + c.Pod.Admission.Rejected}
	return true
}

func (f *admission) Filter(*cluster.NodeInfo) *Reason { return f.reason }
