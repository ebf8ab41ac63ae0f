package restart

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file finds the workloads that a required Pod affinity ties to other workloads. A plan lists the Pods that
// the restart of one workload deletes and creates. "The change" is an edit of the cluster whose effect the scan predicts.

// mayLackAffinityTarget reports whether a workload has a required Pod affinity that selects none of the known workloads.
// Its Pods keep running, but their replacements may find no node, so they need a simulation.
func (p planner) mayLackAffinityTarget(w *admit.Workload) bool {
	if !w.HasPods() || p.Cluster.InServer { // the server does not know the Pods of other namespaces
		return false
	}

	// Include the terms that the server derives from the binary affinity annotation, because a template that the
	// change applies lacks them. If they cannot be derived, the verdict says so.
	pod, _ := podrequest.Completed(w.PodOrTemplate().Request.Pod)
	terms := requiredPodAffinity(&pod)
	if len(terms) == 0 {
		return false
	}

	for _, other := range p.Workloads {
		if reaches(&terms[0], w, other.Object.Namespace) && other.HasPods() && allSelect(terms, w, other.PodOrTemplate().Subject) {
			return false
		}
	}
	return true
}

func requiredPodAffinity(pod *review.Pod) []corev1.PodAffinityTerm {
	if affinity := pod.Spec.Affinity; affinity == nil || affinity.PodAffinity == nil {
		return nil
	}
	affinity := pod.Spec.PodSpec().Affinity.PodAffinity
	return affinity.RequiredDuringSchedulingIgnoredDuringExecution
}

// allSelect reports whether every term of the Pod affinity of w may select a Pod. The scheduler counts only such Pods.
func allSelect(terms []corev1.PodAffinityTerm, w *admit.Workload, target *inventory.Subject) bool {
	for _, term := range terms {
		if !selects(term, w, target) {
			return false
		}
	}
	return true
}

// restartsLast reports whether a plan must be simulated after the others. Its Pod affinity could otherwise select a Pod
// that is about to move, or to be replaced by one with other labels.
func (p planner) restartsLast(candidate *plan) bool {
	if candidate.trigger == Follows { // its Pod affinity selects a workload that moves
		return true
	}
	return p.Cluster.IsAfterChange() && p.mayLackAffinityTarget(candidate.workload)
}

func hasPodAffinity(p *plan) bool {
	affinity := p.workload.PodOrTemplate().PlacementSpec().Affinity
	return affinity != nil && affinity.PodAffinity != nil
}

// affinityOf returns a function that reports whether a required Pod affinity of a workload may select the Pods of another,
// before or after the change.
func affinityOf(w *admit.Workload) func(target *admit.Workload) bool {
	terms := requiredPodAffinity(&w.PodOrTemplate().Request.Pod)
	return func(target *admit.Workload) bool {
		return slices.ContainsFunc(terms, func(term corev1.PodAffinityTerm) bool {
			if !reaches(&term, w, target.Object.Namespace) { // this is much cheaper than finding the Pod
				return false
			}
			pod := target.PodOrTemplate().Subject
			return selects(term, w, pod) || pod.IsReplacedByChange() && selects(term, w, pod.Before)
		})
	}
}

// selects reports whether a term of the Pod affinity of w may select a Pod, or the Pods of a template.
func selects(term corev1.PodAffinityTerm, w *admit.Workload, target *inventory.Subject) bool {
	if !reaches(&term, w, target.Object.Namespace) {
		return false
	}

	selector, err := metav1.LabelSelectorAsSelector(term.LabelSelector)
	return err == nil && selector.Matches(labels.Set(target.PodLabels()))
}

// reaches reports whether a term of the Pod affinity of w may select Pods in a namespace.
func reaches(term *corev1.PodAffinityTerm, w *admit.Workload, namespace string) bool {
	switch {
	case term.NamespaceSelector != nil:
		return true
	case len(term.Namespaces) == 0:
		return namespace == w.Object.Namespace
	}
	return slices.Contains(term.Namespaces, namespace)
}
