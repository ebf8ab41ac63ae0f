package diagnose

import (
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
)

// This file finds the workloads that would get no new Pod, although none is Pending and the policy moves none.

// checkNextRollout reports a workload that runs, and whose next rollout would not finish. The restart stage only assumes that
// its Pods could return to their nodes. A simulation for every workload would take about as long as scheduling the whole
// cluster, so only those that the user has asked about get one.
func checkNextRollout(d *Diagnosis, w *admit.Workload) {
	hasOwnResult := func(it *admit.Item) bool {
		result := d.Restarts.Of(it)
		staysInPlace := result.Trigger == restart.NotSimulated || result.Trigger == restart.NeedsNodes
		return result.Phase != restart.Running || !staysInPlace
	}
	runs := w.RollsOut() && w.HasPods() && w.Pending == 0
	if !runs || slices.ContainsFunc(w.Items, hasOwnResult) || !d.IsExplained(w) {
		return
	}

	rollout := d.Trials.PredictRollout(w)
	for _, it := range w.Items {
		result := rollout.Of(it)
		if result.Failure == nil {
			continue
		}

		// A new node is of no use to the Pod of a DaemonSet.
		var growth Growth
		if w.Kind != inventory.DaemonSet {
			growth = decideGrowth(d, result.Failure, d.LimitOf(it), inventory.ScaleUps{})
		}
		if !growth.Expected {
			f := noFitFact(d, it, result, growth)
			f.Kind = NextRolloutStalls
			d.add(f)
		}
	}
}

// IsExplained reports whether the user has asked about a workload, and its Owner was read.
func (d *Diagnosis) IsExplained(w *admit.Workload) bool {
	return d.Explains != nil && w.Owner != nil && d.Explains(w.Owner)
}
