package placement

import (
	"slices"
)

// This file simulates the evictions that precede a restart, for example after a node gets a NoExecute
// taint. Each evicted Pod gets an interim replacement, which the restart later replaces again.
// So one replica goes through three Pods: Replica.Old, Replica.Interim and Replica.Request. trial.run calls
// replaceEvicted for the first change, before it starts the rollouts that make the second.

// interim locates the Pod that has replaced an evicted one.
type interim struct {
	rollout *rollout
	index   int // in rollout.Replicas
}

// replaceEvicted deletes the evicted Pods, and places their interim replacements while all other Pods stay.
func (t *trial) replaceEvicted(workloads []Restart, tallies []*tally) {
	// The replacements of each workload form a rollout that has no old Pods.
	var rollouts []*rollout
	interims := map[*Request]interim{}
	for i, workload := range workloads {
		var evicted []*Request
		// evicted[i] is the Pod that replacements.Replicas[i] replaces.
		replacements := &Restart{Name: workload.Name + " evicted", Paired: true, Ordered: workload.Ordered}
		for _, replica := range workload.Replicas {
			isEvicted := replica.Interim != nil && replica.Old != nil
			if isEvicted {
				t.deleteOld(replica.Old)
				evicted = append(evicted, replica.Old)
				replacements.Replicas = append(replacements.Replicas, Replica{Request: replica.Interim, Node: replica.Node})
			}
		}
		if len(evicted) == 0 {
			continue
		}

		r := t.startRollout(replacements, tallies[i])
		rollouts = append(rollouts, r)
		for index, old := range evicted {
			interims[old] = interim{rollout: r, index: index}
		}
	}

	t.orderControllers(rollouts)
	t.runControllers(rollouts)
	for _, r := range rollouts {
		if reason := firstReason(r.failures); reason != nil {
			r.addDoubt("the replacement of an evicted Pod may find no node: "+reason.Summary(), slices.Contains(capacityStages, reason.Stage))
		}
	}

	// From now on, deleteOld deletes the replacement in place of the evicted Pod.
	t.interims = interims
}

// lacksInterim reports whether a Pod was evicted, and its replacement has no node.
func (t *trial) lacksInterim(old *Request) bool {
	replacement, wasEvicted := t.interims[old]
	return wasEvicted && replacement.rollout.placed[replacement.index] == nil
}
