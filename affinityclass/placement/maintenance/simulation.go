package maintenance

import (
	"maps"
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
)

// simulation is the result of simulating one drain order.
type simulation struct {
	*planner
	groups [][]int // node indexes for each step
	// open is the number of nodes, at the end of the order, that accept Pods before they are
	// drained. They are cordoned at step until, or at their own step if that is earlier.
	open, until int
	at          []string
	// moves counts the moves of each entry of evicted. The field at holds its current node, or ""
	// if it has none.
	moves   []int
	results []stepResult
	cost    Cost
}

// stepResult is the outcome of draining one group of nodes.
type stepResult struct {
	leaving  []int    // indexes into evicted
	from, to []string // source and destination nodes; to is empty if nothing fits
	previews []*placement.Preview
	holds    []surge.Hold
}

// simulate drains the groups in order, each seeing the results of the earlier ones. A Pod that fits
// nowhere stays pending and uses no capacity.
func (p *planner) simulate(groups [][]int, open, until int) *simulation {
	r := &simulation{planner: p, groups: groups, open: open, until: until, moves: make([]int, len(p.evicted))}
	for i := range p.evicted {
		r.at = append(r.at, p.evicted[i].from)
	}
	r.cost.Reserved = placement.Amounts{}
	for g := range groups {
		next := r.drainGroup(g)
		r.results = append(r.results, next)
		r.cost.Rounds += maxRounds(next.holds)
		if reserved := r.totalReservation(groups[g], &next); p.dominantShare(reserved) > p.dominantShare(r.cost.Reserved) {
			r.cost.Reserved = reserved
		}
		for i, of := range next.leaving {
			r.moves[of]++
			if r.at[of] = next.to[i]; r.at[of] == "" {
				r.cost.Unplaced++
			}
		}
		p.reportProgress(len(groups[g]))
	}
	for _, n := range r.moves {
		r.cost.Moves += n
		if n > 1 {
			r.cost.Twice++
		}
	}
	return r
}

func (p *planner) reportProgress(nodes int) {
	if p.drainsSimulated += nodes; p.Told != nil {
		p.Told(p.drainsSimulated)
	}
}

// drainGroup places the Pods and Machines on the nodes of group g, given the moves so far.
func (r *simulation) drainGroup(g int) stepResult {
	o, next := r.overlayForStep(g), stepResult{}
	var gone []int
	for i := range r.evicted {
		switch here := r.isOn(r.at[i], r.groups[g]); {
		case here:
			next.leaving, next.from, gone = append(next.leaving, i), append(next.from, r.at[i]), append(gone, i)
		case r.at[i] == "":
			gone = append(gone, i)
		case r.moves[i] > 0:
			o.Place(r.evicted[i].request, r.at[i])
		}
	}
	r.removeFromOverlay(o, gone)
	next.previews, next.to = make([]*placement.Preview, len(next.leaving)), make([]string, len(next.leaving))
	for _, preview := range o.Rank(r.evictedRequests(next.leaving), placement.Options{}) {
		next.previews[preview.Index] = preview
		if len(preview.Candidates) > 0 {
			next.to[preview.Index] = preview.Candidates[0].Node
			preview.Candidates, preview.Stages = nil, nil // too large to keep for every Pod in a big cluster
		}
	}
	next.holds = surge.Holds(r.Budgets, append(r.evictedPods(next.leaving), r.unreplacedOn(r.groups[g])...))
	return next
}

func (p *planner) isOn(node string, group []int) bool {
	return slices.ContainsFunc(group, func(i int) bool { return p.Nodes[i].Node.Name == node })
}

// overlayForStep returns the cluster with the nodes of cordonedAt(g) drained. Placeholders from an
// earlier run are removed, because they give up their capacity. So are the Pods that were evicted so
// far and have no replacement.
func (r *simulation) overlayForStep(g int) *placement.Overlay {
	o := r.Snapshot.Overlay()
	o.Scheduler = r.Scheduler
	for _, node := range r.cordonedAt(g) {
		o.Drain(r.Nodes[node].Node.Name, nil)
	}
	gone := slices.Collect(maps.Keys(r.Standing))
	for _, pod := range r.unreplacedOn(slices.Concat(r.groups[:g+1]...)) {
		key := types.NamespacedName{Namespace: pod.Namespace, Name: pod.Name}
		if _, ends := r.replacements[key]; ends { // a per-node Pod has no entry, and comes back
			gone = append(gone, key)
		}
	}
	o.Drain("", gone)
	return o
}

// unreplacedOn returns the Pods of the nodes that are evicted and need no other node.
func (p *planner) unreplacedOn(nodes []int) (pods []*v1.Pod) {
	for _, i := range nodes {
		pods = append(pods, p.unreplaced[i]...)
	}
	return pods
}

// cordonedAt returns the nodes that accept no Pods during step g.
func (r *simulation) cordonedAt(g int) []int {
	later := slices.Concat(r.groups[g+1:]...)
	if g < r.until {
		later = later[:max(0, len(later)-r.open)]
	}
	return slices.Concat(r.groups[g], later)
}

// removeFromOverlay removes the given entries of evicted from the overlay.
func (p *planner) removeFromOverlay(o *placement.Overlay, leaving []int) {
	var pods, machines []types.NamespacedName
	for _, i := range leaving {
		if key := p.evicted[i].NamespacedName; p.evicted[i].pod != nil {
			pods = append(pods, key)
		} else {
			machines = append(machines, key)
		}
	}
	o.Drain("", pods, machines...)
}

// evictedPods returns the Pods among the given entries of evicted, skipping Machines.
func (p *planner) evictedPods(of []int) []*v1.Pod {
	var pods []*v1.Pod
	for _, i := range of {
		if pod := p.evicted[i].pod; pod != nil {
			pods = append(pods, pod)
		}
	}
	return pods
}
