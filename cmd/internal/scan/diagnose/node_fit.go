package diagnose

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	resourcehelpers "k8s.io/component-helpers/resource"
	"k8s.io/component-helpers/storage/volume"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/volumes"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
)

// This file compares a Pod with nodes as if they ran no other Pods. That is much cheaper than a simulation.

// suitsPod returns a function that reports whether a node has the labels, the size and the volumes that a Pod needs,
// and no lasting taint against it. A cordon or a node condition does not count, because it is temporary.
func suitsPod(d *Diagnosis, pod *corev1.Pod) func(*corev1.Node) bool {
	matches := constraints.NewMatcher(pod)
	requests := resourcehelpers.PodRequests(pod, resourcehelpers.PodResourcesOptions{})
	return func(node *corev1.Node) bool {
		return matches(node) && isLargeEnough(node, requests) && constraints.ToleratesLastingTaints(pod, node) && reachesVolumes(d, pod, node)
	}
}

// findBlockingTaints returns the taints that keep a new Pod off the allowed nodes that would otherwise suit it.
// It returns nil for a Pod that names its node, because the other Pods of its workload share the result.
func findBlockingTaints(d *Diagnosis, it *admit.Item) []corev1.Taint {
	failure := d.Restarts.Of(it).Failure
	if failure.Cause.Kind != restart.CauseTaint || len(affinityclass.PinnedNodes(&failure.Pod.Spec)) > 0 {
		return nil
	}

	tolerant := *failure.Pod
	tolerant.Spec.Tolerations = tolerateEverything.Tolerations
	suits, limit := suitsPod(d, &tolerant), d.LimitOf(it)

	var blocking []corev1.Taint
	for _, node := range d.Cluster.Nodes() {
		if !node.Spec.Unschedulable && limit.Has(node) && suits(node) {
			blocking = append(blocking, constraints.Untolerated(node, failure.Pod.Spec.Tolerations)...)
		}
	}
	return blocking
}

// findCordoned returns the cordoned nodes of a limit that suit a Pod. It returns nil unless a cordon is the cause.
func findCordoned(d *Diagnosis, failure *restart.Failure, limit nodelimit.Limit) (names []string) {
	if failure.Cause.Kind != restart.CauseCordon {
		return nil
	}

	suits := suitsPod(d, failure.Pod)
	for _, node := range d.Cluster.Nodes() {
		if node.Spec.Unschedulable && limit.Has(node) && suits(node) {
			names = append(names, node.Name)
		}
	}
	return names
}

// GainsByTolerations reports whether the tolerations of its replacement would give an existing Pod another node.
func (d *Diagnosis) GainsByTolerations(it *admit.Item) bool {
	pod := it.ExistingPod()
	tolerant := *pod
	tolerant.Spec.Tolerations = reinjectedPod(it).Spec.Tolerations
	return gainsNode(d, pod, &tolerant)
}

// gainsNode reports whether a node suits a Pod only after a change. If the Nodes were not read, it reports whether
// the change drops a node constraint or adds a toleration.
func gainsNode(d *Diagnosis, before, after *corev1.Pod) bool {
	if d.Cluster.UnreadNodes() != nil {
		dropped := constraints.Added(&after.Spec, &before.Spec)
		return dropped.LimitsNodes() || len(constraints.Added(&before.Spec, &after.Spec).Tolerations) > 0
	}

	suitsBefore, suitsAfter := suitsPod(d, before), suitsPod(d, after)
	return slices.ContainsFunc(d.Cluster.Nodes(), func(node *corev1.Node) bool { return suitsAfter(node) && !suitsBefore(node) })
}

func isLargeEnough(node *corev1.Node, requests corev1.ResourceList) bool {
	for name, amount := range requests {
		if node.Status.Allocatable.Name(name, "").Cmp(amount) < 0 {
			return false
		}
	}
	return true
}

// reachesVolumes reports whether a node can reach all bound volumes of a Pod.
func reachesVolumes(d *Diagnosis, pod *corev1.Pod, node *corev1.Node) bool {
	return unreachableClaim(d, pod, node) == ""
}

// unreachableClaim returns a claim of a Pod whose bound volume a node cannot reach, or "".
func unreachableClaim(d *Diagnosis, pod *corev1.Pod, node *corev1.Node) string {
	for _, claim := range inventory.ClaimsOf(&pod.Spec) {
		bound, _ := d.Lookups.BoundVolume(pod.Namespace, claim) // checkVolumes reports the error
		if bound != nil && volume.CheckNodeAffinity(bound, node.Labels) != nil {
			return claim
		}
	}
	return ""
}

// limitingClaim returns a claim whose volume keeps a Pod off a node that would otherwise suit it, or "".
func limitingClaim(d *Diagnosis, pod *corev1.Pod) string {
	if !hasPinnedVolume(d, pod) {
		return ""
	}

	withoutVolumes := *pod
	withoutVolumes.Spec.Volumes = nil
	suits := suitsPod(d, &withoutVolumes)
	for _, node := range d.Cluster.Nodes() {
		if claim := unreachableClaim(d, pod, node); claim != "" && suits(node) {
			return claim
		}
	}
	return ""
}

// ReachesLocalVolumes is like reachesVolumes for the volumes that are tied to something else than a zone.
func (d *Diagnosis) ReachesLocalVolumes(pod *corev1.Pod, node *corev1.Node) bool {
	return !slices.ContainsFunc(inventory.ClaimsOf(&pod.Spec), func(claim string) bool {
		bound, _ := d.Lookups.BoundVolume(pod.Namespace, claim) // checkVolumes reports the error
		if bound == nil {
			return false
		}
		_, zones := volumes.Zones(bound)
		return len(zones) == 0 && volume.CheckNodeAffinity(bound, node.Labels) != nil
	})
}
