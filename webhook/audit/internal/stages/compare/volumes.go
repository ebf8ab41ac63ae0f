package compare

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/storage/volume"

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
	selects := constraints.NewMatcher(pod)
	for _, claim := range controller.ClaimsOf(&pod.Spec) {
		bound, _ := scan.Lookups.BoundVolume(pod.Namespace, claim) // the earlier stages report the error
		canMount := func(node *corev1.Node) bool {
			return selects(node) && volume.CheckNodeAffinity(bound, node.Labels) == nil && constraints.ToleratesLastingTaints(pod, node)
		}
		if bound != nil && !slices.ContainsFunc(scan.Cluster.Nodes(), canMount) {
			return volumeLacksNode
		}
	}
	return volumesReachable
}
