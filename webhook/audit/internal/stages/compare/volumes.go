package compare

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/component-helpers/storage/volume"

	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/controller"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/diagnose"
)

// volumeAccess reports whether a Pod that finds no node could mount its bound volumes if all nodes were healthy.
type volumeAccess int

// The values of volumeAccess, from best to worst.
const (
	volumesReachable volumeAccess = iota
	volumeLacksNode               // the Pod selects and tolerates no existing node that can mount it
	volumeOutsideClass
)

func volumeAccessOf(scan Scan, obstacle *diagnose.Fact) volumeAccess {
	failure := obstacle.Restart.Failure
	switch {
	case obstacle.Kind == diagnose.VolumeUnreachable:
		return volumeOutsideClass
	case failure == nil || failure.Pod == nil:
		return volumesReachable
	}

	pod := failure.Pod
	required := nodeaffinity.GetRequiredNodeAffinity(pod)
	isLasting := func(taint corev1.Taint) bool { return !taints.IsTransient(taint.Key) }
	for _, claim := range controller.ClaimsOf(&pod.Spec) {
		bound, _ := scan.Lookups.BoundVolume(pod.Namespace, claim) // the earlier stages report the error
		canMount := func(node *corev1.Node) bool {
			selects, _ := required.Match(node) // invalid terms match no node
			return selects && volume.CheckNodeAffinity(bound, node.Labels) == nil && !slices.ContainsFunc(constraints.Untolerated(node, pod.Spec.Tolerations), isLasting)
		}
		if bound != nil && !slices.ContainsFunc(scan.Cluster.Nodes(), canMount) {
			return volumeLacksNode
		}
	}
	return volumesReachable
}
