package diagnose

import (
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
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
	if !runs || slices.ContainsFunc(w.Items, hasOwnResult) || !d.isExplained(w) {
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

// checkDaemonNodes reports a DaemonSet that no node accepts, if its class is not the cause. Many clusters have some for a kind
// of node that they lack, such as Windows. One that selects no node is therefore reported only if the user has asked about it.
func checkDaemonNodes(d *Diagnosis, w *admit.Workload) {
	it := w.Representative()
	result := d.Restarts.Of(it)
	if !wantsNoPods(result) || d.remedies[it].ByPolicy {
		return
	}

	f := Fact{Kind: NoDaemonNodes, Item: it, Limit: d.LimitOf(it), Restart: result}
	selects := constraints.NewMatcher(result.Failure.Pod)
	for _, node := range d.Cluster.Nodes() {
		if selects(node) {
			f.Remedy.Taints = append(f.Remedy.Taints, constraints.Untolerated(node, result.Failure.Pod.Spec.Tolerations)...)
		}
	}

	isKeptOff := len(f.Remedy.Taints) > 0 && !d.Cluster.IsExcluded(w.Object.Namespace)
	if isKeptOff || d.isExplained(w) {
		d.add(f)
	}
}

// wantsNoPods reports whether a DaemonSet would have no node even without its class, and thus no Pod that could fail.
func wantsNoPods(result restart.Prediction) bool {
	return result.Failure != nil && result.Failure.NoDaemonNodes && result.Failure.Blame == restart.BlameOther
}

func (d *Diagnosis) isExplained(w *admit.Workload) bool {
	return d.Explains != nil && w.Owner != nil && d.Explains(w.Owner)
}
