package maintenance

import (
	"maps"
	"slices"
	"sort"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
)

// This file computes a maintenance plan for draining several nodes.

// planner holds the state of one call to Make.
type planner struct {
	*Question
	evicted         []evicted
	names           []string           // of the nodes to maintain
	replacements    surge.Replacements // of the Pods on all of those nodes
	unreplaced      [][]*v1.Pod        // parallel to Nodes; see surge.Candidate.Unreplaced
	allocatable     placement.Amounts  // total allocatable of the nodes to maintain
	drainsSimulated int                // drains simulated so far
}

// evicted is a Pod or Machine on one of the nodes to maintain.
type evicted struct {
	types.NamespacedName
	pod     *v1.Pod // nil for a Machine
	request *placement.Request
	from    string // its original node
}

// Make computes a plan. It returns an error if a Pod is invalid or a placeholder cannot be built.
//
// It simulates two orders, smallest requests first and the user's order, and picks the cheaper one.
// If Rolling is set and the first order leaves Pods unplaced, a rolling variant of it replaces the
// user's order in the comparison.
func Make(q *Question) (*Plan, error) {
	p, err := newPlanner(q)
	if err != nil {
		return nil, err
	}
	defer p.assumeNodesRestored()()
	given := make([]int, len(q.Nodes))
	for i := range given {
		given[i] = i
	}
	order := p.groupNodes(p.sortByRequests(given))
	best, other := p.simulate(order, 0, 0), p.simulate(p.chunkInOrder(given), 0, 0)
	if q.Rolling && best.cost.Unplaced > 0 {
		other = p.findRollingPlan(order)
	}
	if p.compareCosts(&other.cost, &best.cost) < 0 {
		best = other
	}
	return best.buildPlan(p.simulate(p.chunkInOrder(given), len(given), len(given)).cost)
}

// findRollingPlan keeps the fewest nodes open that let every Pod fit, and cordons them as early as
// possible.
func (p *planner) findRollingPlan(order [][]int) *simulation {
	fewest := sort.Search(len(p.Nodes), func(open int) bool { return p.simulate(order, open, len(order)).cost.Unplaced == 0 })
	soonest := sort.Search(len(order), func(until int) bool { return p.simulate(order, fewest, until).cost.Unplaced == 0 })
	return p.simulate(order, fewest, soonest)
}

func newPlanner(q *Question) (*planner, error) {
	marked := *q
	marked.Placeholder.Maintenance = slices.Concat(q.Placeholder.Maintenance, q.maintenanceTaints())
	p := &planner{Question: &marked, replacements: surge.Replacements{}, allocatable: placement.Amounts{}}
	for _, node := range q.Nodes {
		p.names = append(p.names, node.Node.Name)
		p.unreplaced = append(p.unreplaced, node.Unreplaced())
		maps.Copy(p.replacements, node.Replacements)
		for _, pod := range node.Reschedulable() {
			request, err := node.Replacements.Request(pod)
			if err != nil {
				return nil, err
			}
			key := types.NamespacedName{Namespace: pod.Namespace, Name: pod.Name}
			if _, stands := q.Standing[key]; !stands {
				p.evicted = append(p.evicted, evicted{key, pod, request, node.Node.Name})
			}
		}
		p.allocatable.Add(placement.Allocatable(node.Node))
	}
	for _, machine := range q.Machines {
		if machine.Stopped {
			continue
		}
		key := types.NamespacedName{Namespace: machine.Object.Namespace, Name: machine.Object.Name}
		p.evicted = append(p.evicted, evicted{key, nil, machine.Anew(), machine.NodeName})
	}
	return p, nil
}

// maintenanceTaints returns the keys of taints that mark the nodes for maintenance. They are
// removed afterwards, and a placeholder that tolerated them could be scheduled on the next node to
// drain.
func (q *Question) maintenanceTaints() []string {
	if len(q.Nodes) == 0 {
		return nil
	}
	var nodes []*v1.Node
	var leaving []*v1.Pod
	for _, node := range q.Nodes {
		nodes, leaving = append(nodes, node.Node), append(leaving, node.Reschedulable()...)
	}
	others := slices.DeleteFunc(slices.Clone(q.Hosts), func(host *v1.Node) bool {
		return slices.ContainsFunc(nodes, func(n *v1.Node) bool { return n.Name == host.Name })
	})
	return surge.Marks(nodes, others, leaving)
}
