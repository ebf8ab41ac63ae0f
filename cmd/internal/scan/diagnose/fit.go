package diagnose

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
)

// This file separates the two questions about a new Pod.
//
//  1. Where may it run? The answer, a Reach, is exact, and does not depend on the load of the nodes.
//  2. Is there room today? The answer is an estimate, and in most clusters an autoscaler corrects a lack of room. So only
//     a certain shortage on nodes that are not known to grow is a failure. Any other is the warning ResultCapacity.

// Reach says which nodes a workload would have if all nodes were empty.
type Reach int

// The values of Reach, from best to worst.
const (
	ExistingNodes Reach = iota
	AddedNodes          // an autoscaler has to add one, and a NodePool or a node of the class shows that it can
	DeclaredNodes       // its class has no such node, and only scalesFromZero promises one
	NoNodes
)

// ReachOf returns the worst Reach of the Pods and templates of a workload.
func (d *Diagnosis) ReachOf(w *admit.Workload) Reach {
	worst := ExistingNodes
	for _, it := range w.Items {
		obstacle := d.Obstacle(it)
		hasNoPool := len(obstacle.Growth.Pools) == 0
		switch {
		case obstacle.Kind == None, obstacle.IsShortage(): // empty nodes would take it
		case obstacle.Kind != AwaitsAutoscaler:
			return NoNodes
		case obstacle.Growth.NewKind, hasNoPool && d.Cluster.LacksNodes(obstacle.Limit):
			worst = DeclaredNodes
		default:
			worst = max(worst, AddedNodes)
		}
	}
	return worst
}

// IsShortage reports whether a result of Obstacle would go away if the nodes were empty.
func (f *Fact) IsShortage() bool {
	return f.Kind != VolumeUnreachable && f.Restart.Failure != nil && f.Restart.Failure.LacksOnlyRoom
}

// CapacityWarning says why the new Pod of a Pod or template may lack room, if it has no certain shortage. The Kind of the
// result is AwaitsAutoscaler, PreemptsForNow or RoomInDoubt, and None if there is nothing to warn about.
func (d *Diagnosis) CapacityWarning(it *admit.Item) Fact {
	obstacle := d.Obstacle(it)
	result := d.RestartOf(it)

	switch {
	case obstacle.Kind == AwaitsAutoscaler:
		return obstacle
	case result.Victims != nil && d.KindOfPreemption(it) == PreemptsForNow:
		return Fact{Kind: PreemptsForNow, Item: it, Restart: result}
	case result.RoomDoubt != "":
		return Fact{Kind: RoomInDoubt, Item: it, Restart: result}
	}
	return Fact{}
}

// KindOfPreemption returns Preempts if the victims of a new Pod would not run again, and otherwise PreemptsForNow.
func (d *Diagnosis) KindOfPreemption(it *admit.Item) Kind {
	// result.Stranded lists the victims that find no other node, and an autoscaler may add one for each. An entry is nil
	// if the scan lacks the victim's workload, and the new Pod then stands in for that victim.
	result := d.Restarts.Of(it)
	staysPending := func(victim *admit.Item) bool { return !d.growsForVictim[cmp.Or(victim, it)] }
	growsForVictims := len(result.Stranded) > 0 && !slices.ContainsFunc(result.Stranded, staysPending)

	victimsStayPending := result.Harm == restart.VictimsLackRoom && !growsForVictims
	if result.Harm == restart.VictimsAreLost || victimsStayPending {
		return Preempts
	}
	return PreemptsForNow
}
