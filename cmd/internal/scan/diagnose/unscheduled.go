package diagnose

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file evaluates a Pod that has no node yet, as it is stored. The other checks evaluate its replacement. Admission
// does not see the Pod again, so the scheduler places it by the constraints that it got when it was created.
// The Pod is stale if those constraints allow nodes that the policy now forbids.

// checkStale reports a Pod that can be scheduled where its replacement cannot. If the replacement would violate the
// policy too, the verdict is the finding.
func checkStale(d *Diagnosis, it *admit.Item) {
	if review.RankOf(it.Verdict, it.Message) != review.RankClean {
		return
	}
	if f := d.ForbiddenReach(it); f.Kind != None {
		d.add(f)
	}
}

// ForbiddenReach returns where the scheduler could place an existing Pod against the policy. Its Kind is Stale or
// StaleOutside, and None if there is no such node.
func (d *Diagnosis) ForbiddenReach(it *admit.Item) Fact {
	// A gated Pod is reviewed when it loses its gates, and a DaemonSet has already chosen the node of its Pod.
	exists := it.AsStored().Request.Stored                       // a Pod from a file does not
	needsNode := exists && !it.IsScheduled() && it.Ends.IsZero() // Ends is the deletionTimestamp
	awaitsScheduler := needsNode && !it.Gated && !it.IsDaemonPod()
	if !awaitsScheduler {
		return Fact{}
	}
	policyApplies := it.Governed && it.Reason != review.Exempt
	if !policyApplies || it.Verdict == review.Unknown {
		return Fact{}
	}

	pod := it.ExistingPod()
	if inventory.UnreadTenants(d.Cluster.State, pod.Namespace) == nil { // otherwise the scan reports the failed read
		if class := reachableReservation(d, pod); class != nil {
			return Fact{Kind: Stale, Item: it, Class: class}
		}

		policies := d.Cluster.Policy()
		nsPolicy := policies.NamespacePolicy(pod.Namespace)
		allowedClasses := nodelimit.Limit{ByNamespace: true, Classes: policies.ExistingClasses(nsPolicy.Allowed)}
		if nsPolicy.Restricted && reachesOutside(d, pod, allowedClasses) {
			return Fact{Kind: Stale, Item: it, Limit: allowedClasses}
		}
	}

	// The class of a new template does not apply to this Pod, and a release may still use its previous class.
	keepsOldClass := it.IsReplacedByChange() || it.Reason == review.ClassChanging
	limit := d.Cluster.LimitOf(pod.Namespace, it.Review.Verdict)
	if !keepsOldClass && !limit.ByNamespace && reachesOutside(d, pod, limit) {
		return Fact{Kind: StaleOutside, Item: it, Limit: limit}
	}
	return Fact{}
}

// reachableReservation returns a class whose reserved nodes a Pod can use without a grant, or nil. As in admission,
// nodes that do not exist yet count too, because a reservation is usually widened before its pool grows.
func reachableReservation(d *Diagnosis, pod *corev1.Pod) *affinityclass.Class {
	policies := d.Cluster.Policy()
	asked := affinityclass.NewChecker(affinityclass.ConstraintsOf(&pod.Spec))
	pinned := affinityclass.PinnedNodes(&pod.Spec)
	for _, class := range policies.Exclusive() {
		mayBeInClass := func(name string) bool { return d.Cluster.Node(name) == nil || class.Has(d.Cluster.Node(name)) }
		isPinnedElsewhere := len(pinned) > 0 && !slices.ContainsFunc(pinned, mayBeInClass)
		if isPinnedElsewhere || policies.NamespacePolicy(pod.Namespace).Grants(class.Name()) {
			continue
		}
		if _, intrudes := asked.ReachesReserved(class, pod.Spec.Tolerations); intrudes {
			return class
		}
	}
	return nil
}

// reachesOutside reports whether a node or a NodePool outside a limit suits a Pod. Different selectors are not enough,
// because an edit may only correct or respell one.
func reachesOutside(d *Diagnosis, pod *corev1.Pod, limit nodelimit.Limit) bool {
	if limit.Confines(pod) { // true of nearly all Pods, so a long queue costs no search of the nodes
		return false
	}

	suits := suitsPod(d, pod)
	if slices.ContainsFunc(d.Cluster.Nodes(), func(node *corev1.Node) bool { return !limit.Has(node) && suits(node) }) {
		return true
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
