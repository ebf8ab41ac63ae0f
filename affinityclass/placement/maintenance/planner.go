package maintenance

import (
	"slices"
	"sort"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
)

// planner is a question while it is being answered.
type planner struct {
	*Question
	evicted []evicted
	all     placement.Amounts // what the nodes have together
	looked  int               // drains
}

// evicted is a Pod or a Machine that has to leave a node of the plan.
type evicted struct {
	types.NamespacedName
	pod     *v1.Pod // nil for a Machine
	request *placement.Request
	from    string // its node
}

// Make makes the plan. The error says which Pod's selector cannot be read.
//
// Two orders are gone through, and the better one is taken: that of the least need, and the
// one given. So the plan is never worse than the order given.
func Make(q *Question) (*Plan, error) {
	p, err := newPlanner(q)
	if err != nil {
		return nil, err
	}
	defer p.asBack()()
	given := make([]int, len(q.Nodes))
	for i := range given {
		given[i] = i
	}
	order := p.groups(p.byNeed(given))
	best, other := p.rehearse(order, 0, 0), p.rehearse(p.inTurn(given), 0, 0)
	if q.Rolling && best.cost.Unplaced > 0 {
		other = p.roll(order)
	}
	if p.compare(&other.cost, &best.cost) < 0 {
		best = other
	}
	return best.plan(p.rehearse(p.inTurn(given), len(given), len(given)).cost)
}

// roll leaves as few nodes open as need be for everybody to find a node, and closes them as
// soon as that can be.
func (p *planner) roll(order [][]int) *rehearsal {
	fewest := sort.Search(len(p.Nodes), func(open int) bool { return p.rehearse(order, open, len(order)).cost.Unplaced == 0 })
	soonest := sort.Search(len(order), func(until int) bool { return p.rehearse(order, fewest, until).cost.Unplaced == 0 })
	return p.rehearse(order, fewest, soonest)
}

func newPlanner(q *Question) (*planner, error) {
	marked := *q
	marked.Placeholder.Maintenance = slices.Concat(q.Placeholder.Maintenance, q.marks())
	p := &planner{Question: &marked, all: placement.Amounts{}}
	for _, node := range q.Nodes {
		for _, pod := range node.Reschedulable() {
			request, err := placement.FromPod(pod)
			if err != nil {
				return nil, err
			}
			key := types.NamespacedName{Namespace: pod.Namespace, Name: pod.Name}
			if _, stands := q.Standing[key]; !stands {
				p.evicted = append(p.evicted, evicted{key, pod, request.Anew(), node.Node.Name})
			}
		}
		p.all.Add(placement.Allocatable(node.Node))
	}
	for _, machine := range q.Machines {
		key := types.NamespacedName{Namespace: machine.Object.Namespace, Name: machine.Object.Name}
		p.evicted = append(p.evicted, evicted{key, nil, machine.Anew(), machine.NodeName})
	}
	return p, nil
}

// marks are the taints by which the nodes are marked that are to be maintained. They are gone
// when the nodes are back, and a placeholder that tolerated them could land on the next one.
func (q *Question) marks() []string {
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
