package restart

import (
	"slices"

	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
)

// mayLackAffinityTarget reports whether a workload has a required Pod affinity that selects none of the known workloads.
// Its Pods keep running, but their replacements may find no node, so they need a simulation.
func (p planner) mayLackAffinityTarget(w *admit.Workload) bool {
	if w.Pods == 0 || p.Cluster.InServer { // the server does not know the Pods of other namespaces
		return false
	}
	if !hasPodAffinity(&plan{workload: w}) {
		return false
	}

	affinity := w.Items[len(w.Items)-1].Request.Pod.Spec.PodSpec().Affinity.PodAffinity
	isTarget := func(other *admit.Workload) bool { return other.Pods > 0 && selectsAny(affinity, w, other) }
	return len(affinity.RequiredDuringSchedulingIgnoredDuringExecution) > 0 && !slices.ContainsFunc(p.Workloads, isTarget)
}
