package maintenance

import (
	"cmp"
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
)

// This file chooses the order in which nodes are drained. Nodes are given as indexes of Question.Nodes.

// sortByRequests puts the nodes whose Pods request least first. For a single resource this order
// needs the least spare capacity, because each finished node can then take as much as was moved off it.
func (p *planner) sortByRequests(order []int) []int {
	need := make([]float64, len(p.Nodes))
	for i, node := range p.Nodes {
		evictedRequests := surge.Reserve(node, surge.DrainSized).Drain
		need[i] = p.dominantShare(evictedRequests)

		// A placeholder Pod from an earlier run holds capacity until its node is drained, so that node goes first.
		if _, hasPlaceholder := p.ExistingPlaceholders[p.Placeholder.Key(node.Node.Name)]; hasPlaceholder {
			const belowEveryShare = -1
			need[i] = belowEveryShare
		}
	}

	order = slices.Clone(order)
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(need[a], need[b]) })
	return order
}

// dominantShare divides each resource in amounts by the plan's total allocatable of that resource, and returns
// the largest quotient.
func (p *planner) dominantShare(amounts placement.Amounts) float64 {
	most := 0.0
	for name, amount := range amounts {
		allocatable := max(p.allocatable[name], 1) // avoids a division by zero
		most = max(most, float64(amount)/float64(allocatable))
	}
	return most
}

// chunkInOrder splits the order into consecutive groups of Parallel nodes.
func (p *planner) chunkInOrder(order []int) [][]int {
	return slices.Collect(slices.Chunk(order, p.Parallel))
}

// groupNodes splits the order into groups of Parallel nodes. It fills each group with nodes that
// add no eviction rounds, where possible.
func (p *planner) groupNodes(order []int) [][]int {
	if p.Parallel == 1 {
		return p.chunkInOrder(order)
	}

	roundsAlone := make([]int, len(p.Nodes))
	for node := range p.Nodes {
		roundsAlone[node] = p.evictionRounds([]int{node})
	}

	var groups [][]int
	remaining := slices.Clone(order)
	for len(remaining) > 0 {
		group := []int{remaining[0]}
		remaining = remaining[1:]

		for len(group) < p.Parallel && len(remaining) > 0 {
			// Take the first node that does not slow the group down, or else the first of all.
			rounds := p.evictionRounds(group)
			addsNoRounds := func(node int) bool {
				return p.evictionRounds(append(slices.Clone(group), node)) <= max(rounds, roundsAlone[node])
			}
			next := max(0, slices.IndexFunc(remaining, addsNoRounds))
			group = append(group, remaining[next])
			remaining = slices.Delete(remaining, next, next+1)
		}
		groups = append(groups, group)
	}
	return groups
}

// evictionRounds returns the rounds needed to drain the nodes together, with their current Pods.
// A PodDisruptionBudget that allows only some evictions at a time makes a drain take several rounds.
func (p *planner) evictionRounds(group []int) int {
	var pods []*v1.Pod
	for _, node := range group {
		pods = append(pods, p.reschedulable[node]...)
	}
	// An evicted Pod that needs no other node still counts against its budget.
	pods = append(pods, p.unreplacedOn(group)...)
	return maxRounds(p.budgets.Holds(pods))
}

func maxRounds(holds []surge.Hold) int {
	rounds := 1
	for i := range holds {
		rounds = max(rounds, holds[i].Rounds())
	}
	return rounds
}

// compareCosts returns a negative number if a is cheaper than b. Unplaced Pods matter most.
func (p *planner) compareCosts(a, b *Cost) int {
	return cmp.Or(
		cmp.Compare(a.Unplaced, b.Unplaced),
		cmp.Compare(a.Preempts, b.Preempts),
		cmp.Compare(a.Moves, b.Moves),
		cmp.Compare(a.Rounds, b.Rounds),
		cmp.Compare(p.dominantShare(a.Reserved), p.dominantShare(b.Reserved)),
	)
}
