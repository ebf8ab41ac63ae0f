package decide

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/internal/verdict"
)

// This file applies the rule for reserved nodes on its own, in a namespace that is not in deny mode.

// usualTaints are the taints that Kubernetes lets Pods tolerate without being asked. The chart's
// _reserved-nodes.tpl has the same list.
var usualTaints = []string{
	corev1.TaintNodeNotReady, corev1.TaintNodeUnreachable, corev1.TaintNodeUnschedulable, corev1.TaintNodeMemoryPressure,
	corev1.TaintNodeDiskPressure, corev1.TaintNodePIDPressure, corev1.TaintNodeNetworkUnavailable,
}

// ReservedNodesOnly decides whether a Pod could reach reserved nodes. tolerations are those of the Pod, or
// the added ones for a TolerationChange.
func ReservedNodesOnly(d *gather.Description, tolerations []corev1.Toleration) Decision {
	return enforce(d, checkReservedNodes(d, tolerations))
}

func checkReservedNodes(d *gather.Description, tolerations []corev1.Toleration) Finding {
	staysOff := Finding{Kind: verdict.NotGoverned, Reason: verdict.NoClass}
	isUpdate := d.Kind == gather.TolerationChange
	bypassesScheduler := d.PinnedNode != "" && d.Pod.Spec.NodeName != "" && !isUpdate
	isUnusual := func(t corev1.Toleration) bool { return !slices.Contains(usualTaints, t.Key) }
	switch {
	case !bypassesScheduler && !slices.ContainsFunc(tolerations, isUnusual):
		return staysOff // the API server does not send such a Pod
	case d.PolicyErr != nil:
		return policyUnreadable(d.PolicyErr)
	case len(d.Reserved) == 0:
		return staysOff
	}

	// For a pinned Pod, its node decides. A Pod that already has a reserved node may still add other tolerations.
	violations := ReachedReservations(d, tolerations)
	if d.PinnedNode != "" && (!isUpdate || len(violations) > 0) {
		node, err := d.Lookups.Node(d.PinnedNode)
		fit := FitNode(d, node, nil)
		if fit.Open {
			return staysOff
		}
		if err != nil || !isUpdate {
			return (&wrongNode{fit, err}).finding(d, v1alpha1.Deny)
		}
	}
	if len(violations) == 0 {
		return staysOff
	}
	return Finding{Kind: verdict.Denied, Reason: verdict.ClassReserved, Action: v1alpha1.Deny, Violations: violations}
}
