package maintenance

import (
	"math/bits"
	"sort"
)

// This file searches for a rolling plan, in which some nodes accept Pods until they are cordoned; see openNodes.

// findRollingPlan keeps the fewest nodes open that let every Pod fit, and cordons them as early as possible. If that is
// not possible, all nodes stay open. The searches are binary, so they assume that opening more nodes, or cordoning them
// later, never makes a Pod stop fitting.
//
// allClosed is the simulation of the plan's order with no node open, and unplanned that of the user's order with all open.
func (p *planner) findRollingPlan(allClosed, unplanned *simulation) *simulation {
	groups := allClosed.groups
	known := map[history]stepResult{}
	simulate := func(open openNodes) *simulation { return p.newSimulation(groups, open, known) }
	nodes, steps := len(p.Nodes), len(groups)

	// A Pod that lacks room however the nodes are cordoned would fail every probe, often near its end. A failure with all
	// nodes open does not show that alone, because closing a node can send the other Pods to better places.
	if suspects := allClosed.withoutRoom().Intersection(unplanned.withoutRoom()); suspects.Len() > 0 {
		allOpen := simulate(p.allOpen(groups)).run()
		if allOpen.withoutRoom().HasAny(suspects.UnsortedList()...) {
			return allOpen
		}
	}

	// Room is scarcest just after the nodes are cordoned, so a quick probe stops a few steps later. All quick probes of a
	// search then cost about one simulation.
	lookahead := max(1, steps/bits.Len(uint(nodes)))
	fewest := findSmallest(nodes,
		func(count int) bool { return simulate(openNodes{count, steps}).fitsUntil(lookahead) },
		func(count int) bool { return simulate(openNodes{count, steps}).fitsUntil(steps) })
	soonest := findSmallest(steps,
		func(step int) bool { return simulate(openNodes{fewest, step}).fitsUntil(min(step+lookahead, steps)) },
		func(step int) bool { return simulate(openNodes{fewest, step}).fitsUntil(steps) })
	return simulate(openNodes{fewest, soonest}).run()
}

// findSmallest is like sort.Search for works. mayWork is cheaper, and true whenever works is. It gives a lower bound, which
// is usually the result.
func findSmallest(n int, mayWork, works func(int) bool) int {
	bound := sort.Search(n, mayWork)
	if bound == n || works(bound) {
		return bound
	}
	return sort.Search(n, func(i int) bool { return i > bound && works(i) })
}
