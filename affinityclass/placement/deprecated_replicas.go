package placement

import "k8s.io/apimachinery/pkg/types"

// ReplicaOptions configures FitReplicas. Of the Options, only Scheduler, Limit and Done apply.
//
// Deprecated: Use Restart.
type ReplicaOptions struct {
	Options
	// Replaced lists the scheduled Pods to remove first.
	Replaced []types.NamespacedName
	// Vacant treats all resources as free, to tell a conflict from a lack of capacity.
	Vacant bool
	// Ordered means that a replica is not tried again after later ones were placed.
	Ordered bool
}

// FitReplicas places the replicas in turn. Quotas and preemption are not considered, and neither is the
// capacity of a node that reports none. It returns false if the limit was exceeded.
//
// Deprecated: Use Snapshot.Restart, which also follows the update strategy.
func (s *Snapshot) FitReplicas(replicas []Replica, options ReplicaOptions) bool {
	load := withActualLoad
	if options.Vacant {
		load = withFreeResources
	}
	sim := &restartSimulation{snapshot: s, options: options.Options}
	t := sim.newTrial(0, load)
	t.overlay.Drain("", options.Replaced, nil)

	all := make([]int, len(replicas))
	for i := range all {
		all[i] = i
	}
	t.placeInTurn(replicas, all, options.Ordered, func(i int, node string, reason *Reason) {
		replicas[i].Node = node
		replicas[i].Reason = reason
	})
	return !t.overlay.Exhausted()
}
