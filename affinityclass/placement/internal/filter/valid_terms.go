package filter

import (
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// validTerms drops every node if the Pod has terms that kube-scheduler cannot parse. kube-scheduler
// parses preferred node affinity only when more than one node is feasible.
type validTerms struct{ reason *Reason }

func (f *validTerms) PreFilter(c *cluster.Cycle, left []*cluster.NodeInfo) bool {
	wrong := c.Pod.Unreadable
	if wrong == nil && len(left) > 1 && c.Profile.Weights["NodeAffinity"] > 0 && c.Pod.Daemon == (podinfo.Daemon{}) {
		wrong = c.Pod.Unranked
	}
	if wrong == nil {
		return false
	}
	f.reason = &Reason{Rule: "kube-scheduler cannot parse the Pod, so it stays pending: " + wrong.Error()}
	return true
}

func (f *validTerms) Filter(*cluster.NodeInfo) *Reason { return f.reason }
