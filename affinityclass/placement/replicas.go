package placement

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/filter"
)

// This file checks whether all replicas of a workload fit, without ranking the nodes.

// Replica is one Pod for FitReplicas.
type Replica struct {
	Request *Request
	// Node is the node to try first. FitReplicas sets it to the node that it chose, or to "".
	Node string
	// Reason is set if no node fits. It is the reason of the node that passed the most filters.
	Reason *Reason
}

// ReplicaOptions configures FitReplicas. Of the Options, only Scheduler, Limit and Done apply.
type ReplicaOptions struct {
	Options
	// Replaced lists the scheduled Pods to remove first.
	Replaced []types.NamespacedName
	// Vacant treats all resources as free, to tell a conflict from a lack of capacity.
	Vacant bool
	// Ordered means that a replica is not tried again after later ones were placed.
	Ordered bool
}

// FitReplicas places the replicas in turn, each on the first node that passes the filters and sees
// the earlier replicas. It is much cheaper than Rank, because it scores no node and usually visits
// only one. Quotas and preemption are not considered, and neither is the capacity of a node that
// reports none. It returns false if the limit was exceeded.
func (s *Snapshot) FitReplicas(replicas []Replica, options ReplicaOptions) bool {
	o := options.overlay(s)
	o.Drain("", options.Replaced, nil)
	waiting := make([]*Replica, len(replicas))
	for i := range replicas {
		waiting[i] = &replicas[i]
	}
	next := 0 // the search goes on after the node that was chosen last
	for {
		var failed []*Replica
		for i, r := range waiting {
			if last := len(failed) - 1; last >= 0 && failed[last] == waiting[i-1] && failed[last].Request == r.Request {
				r.Node, r.Reason = "", failed[last].Reason
			} else {
				next = fitReplica(o, r, next, options.Vacant)
			}
			if o.Exhausted() {
				return false
			}
			if r.Reason != nil {
				failed = append(failed, r)
			}
		}
		if len(failed) == 0 || len(failed) == len(waiting) || options.Ordered {
			return true
		}
		waiting = failed
	}
}

// firstStages are the filters that decide where a Pod belongs. They run first, so that the reason of
// a Replica describes those nodes.
var firstStages = []string{StageNodeName, StageNodeSelector, StageVolumeBinding, StageVolumeZone}

// fitReplica places one replica. It searches from the index start, and returns the next start.
func fitReplica(o *cluster.Overlay, r *Replica, start int, vacant bool) int {
	c := o.NewCycle(r.Request, "")
	if vacant {
		c = c.Vacant()
	}
	rows := filter.RunPreFilters(c, filter.Plugins(c), o.Order)
	rank := func(row filter.Row) uint { return uint(slices.Index(firstStages, row.Name)) } //nolint:gosec // -1 sorts last
	slices.SortStableFunc(rows, func(a, b filter.Row) int { return cmp.Compare(rank(a), rank(b)) })
	furthest, reason := -1, &Reason{Stage: StageNodeSelector, Rule: "there are no nodes"}
	fits := func(n *cluster.NodeInfo) bool {
		o.Spend(len(rows) + c.NodeSteps + r.Request.FilterSteps())
		for i, row := range rows {
			failure := row.Filter(n)
			if failure == nil || row.Name == StageResources && n.MaxPods == 0 {
				continue
			}
			if i > furthest {
				furthest, reason, failure.Stage = i, failure, row.Name
			}
			return false
		}
		o.Place(r.Request, n.Name)
		r.Node, r.Reason = n.Name, nil
		return true
	}
	if n := o.NodeOf(r.Node); n != nil && n.Node != nil && fits(n) {
		return start
	}
	for i := 0; i < len(o.Order) && !o.Exhausted(); i++ {
		if at := (start + i) % len(o.Order); fits(o.Order[at]) {
			return at + 1
		}
	}
	r.Node, r.Reason = "", reason
	return start
}
