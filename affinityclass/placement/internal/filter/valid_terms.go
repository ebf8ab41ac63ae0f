package filter

import (
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// validTerms drops every node if the Pod has terms that kube-scheduler cannot parse. kube-scheduler
// parses preferred node affinity only when more than one node is feasible.
// Source: NodeAffinity.PreScore of its plugin nodeaffinity, and schedulePod, v1.37.2.
type validTerms struct{ reason *Reason }

func (f *validTerms) PreFilter(c *cluster.Cycle, nodes []*cluster.NodeInfo) bool {
	// A DaemonSet's Pod is pinned to one node, so the scheduler never scores nodes for it.
	isDaemon := c.Pod.Daemon != (podinfo.Daemon{})
	scoresNodeAffinity := len(nodes) > 1 && c.Profile.Weights["NodeAffinity"] > 0 && !isDaemon

	// Unreadable is a term that always fails. Unranked is a preferred term that fails only in scoring.
	err := c.Pod.Unreadable
	if err == nil && scoresNodeAffinity {
		err = c.Pod.Unranked
	}
	if err == nil {
		return false
	}

	f.reason = &Reason{Rule: "kube-scheduler cannot parse the Pod, so it stays pending: " + err.Error()}
	return true
}

func (f *validTerms) Filter(*cluster.NodeInfo) *Reason { return f.reason }
