package placement

import (
	"math"
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/filter"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// Assured says whether a request finds a node wherever others land that are to be placed as
// well, and in whatever order. It is the other side of Possible: there the others help as
// much as they can, here they are as much in the way. No may be said of a request that
// always finds one; yes is sure, preemption and strangers aside.
//
// Each of the others lands on one node and takes room there, and by a host port or a term on
// the hostname it may keep the request off that node altogether. Where their terms reach
// further than one node, nothing is sure. A node is full for the request when the others
// take more of some resource than it can spare; each resource being handed out once, they
// can fill no more nodes than their shares of it come to. While there are more, one is left.
func (d *Overlay) Assured(r *Request, others []*Request) bool {
	o := d.overlay()
	o.ClaimQuota(r, -1, nil)
	c := o.NewCycle(r, "")
	rows := filter.WithQuotas(c)
	_, left := filter.Run(c, rows, o.Considered(nil), false)
	var rivals []*Request // whom the request's node knows of
	kept := 0             // off a node by one of them, whatever room is there
	for _, other := range others {
		if r.Kind == podinfo.Pod && other.Kind == podinfo.Machine {
			continue
		}
		rivals = append(rivals, other)
		if keeps := inTheWay(c, rows, other); keeps && reachFurther(c, other) {
			return false
		} else if keeps {
			kept++
		}
	}
	return kept < len(left) && spared(c, left, rivals, kept)
}

// inTheWay says whether another may keep the request off a node that has room for both.
func inTheWay(c *cluster.Cycle, rows []filter.Row, other *Request) bool {
	placed := c.Assumed(other)
	for _, row := range rows {
		if f, depends := row.Plugin.(filter.PreFilterExtensions); depends && f.Concerns(placed) {
			return true
		}
	}
	port := func(p podinfo.HostPort) bool { return slices.ContainsFunc(other.Ports, p.Conflicts) }
	return slices.ContainsFunc(c.Pod.Ports, port) || len(c.Pod.Volumes) > 0 && len(other.Volumes) > 0 || len(c.Pod.Claims) > 0 && len(other.Claims) > 0
}

// reachFurther says whether what lies between the two may bear on more than one node.
func reachFurther(c *cluster.Cycle, other *Request) bool {
	wide := func(t *podinfo.Term) bool { return t.TopologyKey != v1.LabelHostname }
	own := func(v podinfo.Volume) bool { return v.Ephemeral } // it is yet to be made, of what is there for all
	return len(c.Pod.RequiredAffinity) > 0 || len(c.Pod.Claims) > 0 || slices.ContainsFunc(c.Pod.Volumes, own) ||
		slices.ContainsFunc(c.Pod.RequiredAntiAffinity, wide) || slices.ContainsFunc(other.RequiredAntiAffinity, wide) ||
		slices.ContainsFunc(c.Constraints(true), func(s *podinfo.SpreadConstraint) bool { return s.Key != v1.LabelHostname })
}

// spared says whether a node has room for the request however the others share the nodes,
// where they also keep it off so many of their choice.
func spared(c *cluster.Cycle, nodes []*cluster.NodeInfo, others []*Request, kept int) bool {
	taken, resources := map[podinfo.Resource]int64{}, 1.0 // a Pod's place is one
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
		shares = append(shares, toFill(c, n, taken, int64(len(others))))
	}
	slices.Sort(shares)
	sum := 0.0
	for _, share := range shares[:len(shares)-kept] {
		sum += share
	}
	return sum > resources
}

// toFill is the least share of all that the others take of a resource by which the node has
// no room for the request any more; infinite where all of it leaves room.
func toFill(c *cluster.Cycle, n *cluster.NodeInfo, taken map[podinfo.Resource]int64, pods int64) float64 {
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
