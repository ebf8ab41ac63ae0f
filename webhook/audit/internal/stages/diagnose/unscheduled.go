package diagnose

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/audit/internal/nodelimit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/restart"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file evaluates a Pod that has no node yet, as it is stored. The other checks evaluate its replacement. Admission
// does not see the Pod again, so the scheduler places it by the constraints that it got when it was created.

// ForbiddenNodes describes the nodes that an unscheduled Pod can reach but may not use. It is zero if there are none.
type ForbiddenNodes struct {
	ReservedFor *affinityclass.Class
	Outside     *nodelimit.Limit // its class, or the allowed classes of its namespace
}

// FindForbiddenNodes returns the nodes on which the scheduler could place an existing Pod against the policy.
func (d *Diagnosis) FindForbiddenNodes(it *admit.Item) ForbiddenNodes {
	// A gated Pod is reviewed when it loses its gates, and a DaemonSet has already chosen the node of its Pod.
	awaitsScheduler := it.IsPod() && it.Node == "" && it.Ends.IsZero() && !it.Gated && !it.IsDaemonPod()
	if !awaitsScheduler || !it.Governed || it.Reason == review.Exempt {
		return ForbiddenNodes{}
	}

	pod := it.ExistingPod()
	if class := reachableReservation(d, pod); class != nil {
		return ForbiddenNodes{ReservedFor: class}
	}

	isReplacedByChange := it.Before != nil // the class of the new template does not apply to this Pod
	if !isReplacedByChange && !lacksVolume(d, it) && reachesOutside(d, it, pod) {
		return ForbiddenNodes{Outside: new(d.Cluster.LimitOf(pod.Namespace, it.Review.Verdict))}
	}
	return ForbiddenNodes{}
}

// lacksVolume reports whether a claim that is missing or cannot be bound keeps a Pod off every node, whatever its class.
func lacksVolume(d *Diagnosis, it *admit.Item) bool {
	failure := d.Restarts.Of(it).Failure
	if failure == nil || failure.Cause.Kind != restart.CauseVolume || failure.Cause.VolumeInUse {
		return false
	}
	return failure.Blame == restart.BlameOther && !hasPinnedVolume(d, failure.Pod)
}

// reachableReservation returns a class whose reserved nodes a Pod can use without a grant, or nil. As in admission,
// nodes that do not exist yet count too, because a reservation is usually widened before its pool grows.
func reachableReservation(d *Diagnosis, pod *corev1.Pod) *affinityclass.Class {
	if inventory.UnreadTenants(d.Cluster.State, pod.Namespace) != nil {
		return nil // the scan reports that the grants are not known
	}

	policies := d.Cluster.State.Policy()
	asked := affinityclass.Ask(affinityclass.ConstraintsOf(&pod.Spec))
	pinned := affinityclass.PinnedNodes(&pod.Spec)
	for _, class := range policies.Exclusive() {
		mayBeInClass := func(name string) bool { return d.Cluster.Node(name) == nil || class.Has(d.Cluster.Node(name)) }
		isPinnedElsewhere := len(pinned) > 0 && !slices.ContainsFunc(pinned, mayBeInClass)
		if isPinnedElsewhere || policies.Tenancy(pod.Namespace).Entitles(class.Name()) {
			continue
		}
		if _, intrudes := asked.Intrudes(class, pod.Spec.Tolerations); intrudes {
			return class
		}
	}
	return nil
}

// reachesOutside reports whether a node or a NodePool outside its class suits a Pod. It does not compare the selectors,
// because an edit that only corrects or respells one would then fail.
func reachesOutside(d *Diagnosis, it *admit.Item, pod *corev1.Pod) bool {
	isOutside := admit.OutsideChecker(d.Cluster, pod.Namespace, it.Review.Verdict)
	suits := suitsPod(d, pod)
	if slices.ContainsFunc(d.Cluster.Nodes(), func(node *corev1.Node) bool { return isOutside(node.Name) && suits(node) }) {
		return true
	}

	limit := d.Cluster.LimitOf(pod.Namespace, it.Review.Verdict)
	if limit.IsEmpty() || it.Reason == review.ClassChanging {
		return false
	}
	var poolsInside []string
	for _, class := range limit.Classes {
		pools, _ := matchPools(d, anyPodOf(class))
		poolsInside = append(poolsInside, pools...)
	}
	pools, _ := matchPools(d, pod)
	return slices.ContainsFunc(pools, func(pool string) bool { return !slices.Contains(poolsInside, pool) })
}

// anyPodOf returns a Pod that tolerates every taint, and has no constraints but those of a class.
func anyPodOf(class *affinityclass.Class) *corev1.Pod {
	pod := &corev1.Pod{Spec: corev1.PodSpec{Tolerations: []corev1.Toleration{{Operator: corev1.TolerationOpExists}}}}
	injection, _ := affinityclass.Inject(pod, class) // after an error it is nil, and Apply changes nothing
	injection.Apply(pod)
	return pod
}
