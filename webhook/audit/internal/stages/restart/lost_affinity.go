package restart

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
)

// mayLackAffinityTarget reports whether a workload has a required Pod affinity that selects none of the known workloads.
// Its Pods keep running, but their replacements may find no node, so they need a simulation.
func (p planner) mayLackAffinityTarget(w *admit.Workload) bool {
	if w.Pods == 0 || p.Cluster.InServer { // the server does not know the Pods of other namespaces
		return false
	}

	// An applied template lacks the terms for its binary affinity. If they cannot be added, its verdict says so.
	pod, _ := podrequest.Completed(w.Items[len(w.Items)-1].Request.Pod)
	if pod.Spec.Affinity == nil || pod.Spec.Affinity.PodAffinity == nil {
		return false
	}

	// The scheduler counts only the Pods that match all terms.
	terms := pod.Spec.PodSpec().Affinity.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	isTarget := func(other *admit.Workload) bool {
		misses := func(term corev1.PodAffinityTerm) bool {
			return !selects(term, w, other.Items[len(other.Items)-1].Subject)
		}
		return other.Pods > 0 && !slices.ContainsFunc(terms, misses)
	}
	return len(terms) > 0 && !slices.ContainsFunc(p.Workloads, isTarget)
}

// restartsLast reports whether a plan must be simulated after the others. Its Pod affinity could otherwise select a Pod
// that is about to move, or to be replaced by one with other labels.
func (p planner) restartsLast(candidate *plan) bool {
	return candidate.trigger == Follows || p.isAfterChange() && p.mayLackAffinityTarget(candidate.workload)
}
