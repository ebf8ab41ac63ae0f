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
	fitter := replicaFitter{overlay: o, vacant: options.Vacant}
	for {
		var failed []*Replica
		for i, r := range waiting {
			if last := len(failed) - 1; last >= 0 && failed[last] == waiting[i-1] && failed[last].Request == r.Request {
				r.Node, r.Reason = "", failed[last].Reason
			} else {
				fitter.fit(r)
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

// replicaFitter places replicas one after another.
type replicaFitter struct {
	overlay *cluster.Overlay
	vacant  bool
	next    int // the search goes on after the node that was chosen last

	// cycle and rows serve consecutive replicas of one Request, because a PreFilter may visit every node.
	cycle *cluster.Cycle
	rows  []filter.Row
}

// prepare runs the PreFilters for a request, unless their state is still valid.
func (f *replicaFitter) prepare(r *Request) {
	if f.cycle != nil && f.cycle.Pod == r {
		return
	}
	if f.cycle = f.overlay.NewCycle(r, ""); f.vacant {
		f.cycle = f.cycle.Vacant()
	}
	f.rows = filter.RunPreFilters(f.cycle, filter.Plugins(f.cycle), f.overlay.Order)
	rank := func(row filter.Row) uint { return uint(slices.Index(firstStages, row.Name)) } //nolint:gosec // -1 sorts last
	slices.SortStableFunc(f.rows, func(a, b filter.Row) int { return cmp.Compare(rank(a), rank(b)) })
}

// place puts the prepared request on a node, and updates the state of the filters. It discards that
// state if the Pod replaces another, or has volumes, devices or binary affinity.
func (f *replicaFitter) place(n *cluster.NodeInfo) {
	c, r := f.cycle, f.cycle.Pod
	placed := cluster.PlaceIn(f.overlay, r, n.Name)
	if c.Exhausted() || c.Self != nil || r.Daemon.Set != "" || len(r.Volumes)+len(r.Claims) > 0 || r.Binary.Requires() {
		f.cycle = nil
		return
	}
	for _, term := range r.PlacedTerms {
		c.Spend(term.Steps)
	}
	for _, row := range f.rows {
		if plugin, ok := row.Plugin.(filter.PreFilterExtensions); ok && plugin.Concerns(placed) {
			plugin.AddPod(placed)
		}
	}
	c.NodeSteps += len(r.RequiredAffinity) + len(r.RequiredAntiAffinity) // each term visits the added Pods
}

// fit places one replica.
func (f *replicaFitter) fit(r *Replica) {
	f.prepare(r.Request)
	o, c, rows := f.overlay, f.cycle, f.rows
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
		f.place(n)
		r.Node, r.Reason = n.Name, nil
		return true
	}
	if n := o.NodeOf(r.Node); n != nil && n.Node != nil && fits(n) {
		return
	}
	for i := 0; i < len(o.Order) && !o.Exhausted(); i++ {
		if at := (f.next + i) % len(o.Order); fits(o.Order[at]) {
			f.next = at + 1
			return
		}
	}
	r.Node, r.Reason = "", reason
}
