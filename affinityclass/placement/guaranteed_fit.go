package placement

import (
	"cmp"
	"math"
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/filter"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// This file checks whether a Pod is certain to find a node, however the other pending Pods are
// placed.

// Assured reports whether r is certain to find a node, wherever and in whatever order the other
// requests are placed. It is the worst-case counterpart of Possible. It may return false for a
// request that always fits. True is reliable, apart from preemption and Pods that are not among the
// others.
//
// Each other request takes resources on one node, and may exclude r from that node through a host
// port or a term on the hostname. If a conflict can affect more than one node, Assured returns
// false. A node is full for r when the others take more of some resource than the node can spare.
// The others' total requests limit how many nodes they can fill, so r fits if it has more
// candidates than that.
func (d *Overlay) Assured(r *Request, others []*Request) bool {
	o := d.overlay()
	o.ClaimQuota(cmp.Or(r.Replaces, r), -1, nil)
	c := o.NewCycle(r, "")
	rows := filter.WithQuotas(c)
	_, left := filter.Run(c, rows, o.Considered(nil), false)
	var rivals []*Request // requests that compete with r for a node
	kept := 0             // number of rivals that can exclude r from a node regardless of resources
	for _, other := range others {
		if r.Kind == podinfo.Pod && other.Kind == podinfo.Machine {
			continue
		}
		rivals = append(rivals, other)
		if keeps := mayConflict(c, rows, other); keeps && mayConflictAcrossNodes(c, other) {
			return false
		} else if keeps {
			kept++
		}
	}
	return kept < len(left) && hasRoomInWorstCase(c, left, rivals, kept)
}

// mayConflict reports whether other can exclude the request from a node that has resources for
// both.
func mayConflict(c *cluster.Cycle, rows []filter.Row, other *Request) bool {
	placed := c.Assumed(other)
	for _, row := range rows {
		if f, depends := row.Plugin.(filter.PreFilterExtensions); depends && f.Concerns(placed) {
			return true
		}
	}
	port := func(p podinfo.HostPort) bool { return slices.ContainsFunc(other.Ports, p.Conflicts) }
	return slices.ContainsFunc(c.Pod.Ports, port) || len(c.Pod.Volumes) > 0 && len(other.Volumes) > 0 || len(c.Pod.Claims) > 0 && len(other.Claims) > 0
}

// mayConflictAcrossNodes reports whether a conflict with other can affect more than one node.
func mayConflictAcrossNodes(c *cluster.Cycle, other *Request) bool {
	wide := func(t *podinfo.Term) bool { return t.TopologyKey != v1.LabelHostname }
	own := func(v podinfo.Volume) bool { return v.Ephemeral } // provisioned from shared capacity
	return len(c.Pod.RequiredAffinity) > 0 || len(c.Pod.Claims) > 0 || slices.ContainsFunc(c.Pod.Volumes, own) ||
		slices.ContainsFunc(c.Pod.RequiredAntiAffinity, wide) || slices.ContainsFunc(other.RequiredAntiAffinity, wide) ||
		slices.ContainsFunc(c.Constraints(true), func(s *podinfo.SpreadConstraint) bool { return s.Key != v1.LabelHostname })
}

// hasRoomInWorstCase reports whether some node has room for the request however the others are
// distributed, even if they also exclude it from the kept nodes with the most room.
func hasRoomInWorstCase(c *cluster.Cycle, nodes []*cluster.NodeInfo, others []*Request, kept int) bool {
	taken, resources := map[podinfo.Resource]int64{}, 1.0 // Pod slots count as one resource
	for _, other := range others {
		for _, asked := range other.Requests {
			taken[asked.Resource] += asked.Amount
		}
	}
	for _, asked := range c.Pod.Requests {
		if taken[asked.Resource] > 0 {
			resources++
		}
	}
	shares := make([]float64, 0, len(nodes))
	for _, n := range nodes {
		shares = append(shares, fractionToFill(c, n, taken, int64(len(others))))
	}
	slices.Sort(shares)
	sum := 0.0
	for _, share := range shares[:len(shares)-kept] {
		sum += share
	}
	return sum > resources
}

// fractionToFill returns the smallest fraction of the others' total request for any one resource
// that leaves no room for the request on n. It is infinite if the request fits next to all of them.
func fractionToFill(c *cluster.Cycle, n *cluster.NodeInfo, taken map[podinfo.Resource]int64, pods int64) float64 {
	on, least := c.Others(n), math.Inf(1)
	fill := func(spare, all int64) {
		if all > spare {
			least = min(least, float64(max(spare+1, 0))/float64(all))
		}
	}
	if c.Pod.Kind == podinfo.Pod {
		fill(n.MaxPods-on.Count-1, pods)
	}
	for _, asked := range c.Pod.Requests {
		fill(n.Allocatable.Of(asked.Resource)-on.Of(asked.Resource)-asked.Amount, taken[asked.Resource])
	}
	return least
}
