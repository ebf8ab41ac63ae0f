package restart

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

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

	// The scheduler counts only the Pods that match all terms.
	terms := affinityTermsOf(w)
	isTarget := func(other *admit.Workload) bool {
		misses := func(term corev1.PodAffinityTerm) bool { return !selects(term, w, other) }
		return other.Pods > 0 && !slices.ContainsFunc(terms, misses)
	}
	return len(terms) > 0 && !slices.ContainsFunc(p.Workloads, isTarget)
}
