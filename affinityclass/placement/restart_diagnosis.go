package placement

import (
	"cmp"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/filter"
)

// This file finds the cause of a restart that fails, and checks whether that cause can be trusted.
// restartSimulation.conclude calls it after the trials. A trial is one order in which the controllers and the
// scheduler may act, and a tally sums up the trials of one workload. A stage is one scheduler filter.

var (
	// capacityStages are the filters that fail for a lack of capacity, and not for a conflict.
	capacityStages = []string{StageResources, StageVolumeLimits, StageDevices, StageQuota}
	// schedulerIndependentStages are the filters that the API server or the kubelet enforces, whichever
	// scheduler places the Pod.
	schedulerIndependentStages = []string{StageAdmission, StageQuota, StageNodeName, StageNodeSelector}
	// stableStages are the filters whose result cannot change while a Pod runs.
	stableStages = []string{StageResources, StageHostPorts, StageVolumeBinding, StageVolumeZone}
)

// findRivals returns the indexes of the workloads that take the room of workload i. It also reports
// whether the failure is certain, which means that workload i or one of its rivals fails in every trial.
func findRivals(workloads []Restart, tallies []*tally, i int) (rivals []int, certain bool) {
	own := tallies[i]
	ownIsIdle := workloads[i].Idle
	ownAlwaysFails := allTrue(own.failedInTrial)
	anyFailedInTrial := slices.Clone(own.failedInTrial)

	for j, other := range tallies {
		// A rival must get a node, or use a quota, that our own workload also uses.
		otherIsIdle := workloads[j].Idle
		if j == i || otherIsIdle || !overlaps(own.used, other.used) {
			continue
		}
		// The other workload can have taken the capacity only if it succeeds in a trial in which ours fails.
		onlyOwnFails := failsWithout(own, other)
		if !onlyOwnFails {
			continue
		}

		// If our workload sometimes succeeds, the other is a rival only if it then loses its capacity to ours.
		// That needs the other to have a running Pod, and ours not to be idle.
		onlyOtherFails := failsWithout(other, own)
		otherHasRunningPod := slices.ContainsFunc(workloads[j].Replicas, Replica.runs)
		otherLosesCapacity := onlyOtherFails && otherHasRunningPod && !ownIsIdle
		if !ownAlwaysFails && !otherLosesCapacity {
			continue
		}

		rivals = append(rivals, j)
		for trial, failed := range other.failedInTrial {
			if failed {
				anyFailedInTrial[trial] = true
			}
		}
	}
	return rivals, allTrue(anyFailedInTrial)
}

// failsWithout reports whether there is a trial in which a fails and b succeeds.
func failsWithout(a, b *tally) bool {
	for trial, failed := range a.failedInTrial {
		if failed && !b.failedInTrial[trial] {
			return true
		}
	}
	return false
}

// explainFailure reports whether free resources would let the workload finish in every trial in which it has failed.
// Otherwise, it returns the reasons of the conflict that remains. Some trial must have failed.
//
// The filter that rejected a Pod does not show the cause. The only nodes that satisfy a spread may be full, or the Pod
// that an affinity needs may be waiting for room. New trials with free resources do not show it either, because their
// Pods get other nodes, and so can avoid a conflict by chance. So the failed trials themselves continue.
func (t *tally) explainFailure() (reasons []*Reason, lacksOnlyRoom bool) {
	for _, each := range t.stalls {
		each.trial.continueWithRoom()
		if each.rollout.hasFailed() {
			return each.rollout.failures, false
		}
	}
	return t.reasons, true
}

// diagnose fills in the Reasons, Pending, Conflicts and Full of a workload whose restart fails. joint is
// its tally from the restart of all workloads. Some trial in it must have failed, so that it has a reason.
//
// The other restarts must not be the cause (Displaced). diagnose simulates the workload alone and removes one
// obstacle at a time. It distinguishes three causes, in this order:
//
//   - a conflict: Pods fail even if all resources are free
//   - a lack of capacity: Pods fail under the actual load, even if all old Pods are deleted first
//   - the update strategy: Pods fail only next to the old Pods that the rollout keeps
func (sim *restartSimulation) diagnose(workload *Restart, joint *tally, result *RestartResult) {
	jointStage := firstReason(joint.reasons).Stage
	// Replace all Pods of this workload at once, which takes the update strategy out of the picture.
	underLoad := sim.replaceAtOnce(workload, withActualLoad)
	withRoom := sim.replaceAtOnce(workload, withFreeResources)

	// replaceAtOnce leaves the other workloads on their old nodes, which can cause a false affinity conflict.
	// Suppose that web must run next to db, and both move to another zone. In the joint restart web can follow
	// db, but alone it finds no db in the new zone. So keep the joint reasons if they name another stage.
	conflict := firstReason(withRoom)
	isAffinityConflict := conflict != nil && (conflict.Stage == StageAffinity || conflict.Stage == StageTags)
	if isAffinityConflict && conflict.Stage != jointStage {
		result.Reasons, result.Full = joint.explainFailure()
		result.Pending = countReasons(result.Reasons)
		return
	}

	// Report a conflict first, because a lack of capacity must not hide it.
	result.Pending = countReasons(underLoad)
	result.Conflicts = countReasons(withRoom)
	if result.Conflicts > 0 {
		result.Reasons = withRoom
		return
	}

	// The update strategy or the other restarts can cause a conflict too.
	result.Reasons, result.Full = joint.explainFailure()
	if result.Full && result.Pending > 0 {
		result.Reasons = underLoad
	}
}

// replaceAtOnce deletes all old Pods of a workload, and then places the new ones in turn. For each
// replica, it returns the reason why the new Pod cannot run, or nil.
func (sim *restartSimulation) replaceAtOnce(workload *Restart, load clusterLoad) []*Reason {
	t := sim.newTrial(0, load) // trial 0 keeps the given order
	for _, replica := range workload.Replicas {
		t.deleteOld(replica.Old)
	}

	// The replicas that have a node now come first, so that the reasons fall on those that have none.
	reasons := make([]*Reason, len(workload.Replicas))
	var created []int // the replicas whose new Pod the quotas admit
	for _, wantRunning := range []bool{true, false} {
		for i, replica := range workload.Replicas {
			hasNewPod := replica.Request != nil
			if !hasNewPod || replica.runs() != wantRunning {
				continue
			}
			reasons[i] = t.chargeQuotas(replica.Request)
			if reasons[i] == nil {
				created = append(created, i)
			}
		}
	}

	t.placeInTurn(workload.Replicas, created, workload.Ordered, func(i int, _ string, reason *Reason) {
		reasons[i] = reason
	})
	return reasons
}

// checkRunningPod tests the model on the first Pod of the workload that has a node. If a filter rejects
// that node, the model or the snapshot lacks something, and checkRunningPod returns the reason.
func (sim *restartSimulation) checkRunningPod(workload *Restart) *Reason {
	first := slices.IndexFunc(workload.Replicas, Replica.runs)
	if first < 0 {
		return nil
	}
	pod := workload.Replicas[first].Old

	overlay := sim.options.overlay(sim.snapshot)
	node := overlay.NodeOf(pod.NodeName)
	if !isExistingNode(node) || hasUnknownCapacity(node) {
		return nil // there is nothing to test against
	}

	// Run only the stable filters. Any other one may rightly reject the node by now, for example for a new taint.
	cycle := overlay.NewCycle(pod, metav1.NamespaceAll)
	rows := slices.DeleteFunc(filter.Plugins(cycle), func(row filter.Row) bool { return !slices.Contains(stableStages, row.Name) })
	rows = filter.RunPreFilters(cycle, rows, []*cluster.NodeInfo{node})
	return filter.FirstFailure(rows, node)
}

// isConclusive reports whether the reason why a Pod finds no node can be trusted. mismatch is the result
// of checkRunningPod. otherScheduler is true if the Pod names a scheduler that the model does not know.
func isConclusive(reason, mismatch *Reason, otherScheduler bool) bool {
	if mismatch != nil && mismatch.Stage == reason.Stage {
		return false // the same filter is wrong about the running Pod
	}
	return !otherScheduler || slices.Contains(schedulerIndependentStages, reason.Stage)
}

// firstReason returns the first reason that is not nil, or nil.
func firstReason(reasons []*Reason) *Reason { return cmp.Or(reasons...) }

// countReasons counts the reasons that are not nil.
func countReasons(reasons []*Reason) int {
	count := 0
	for _, reason := range reasons {
		if reason != nil {
			count++
		}
	}
	return count
}

func allTrue(values []bool) bool { return !slices.Contains(values, false) }

func overlaps(a, b map[string]bool) bool {
	for key := range a {
		if b[key] {
			return true
		}
	}
	return false
}
