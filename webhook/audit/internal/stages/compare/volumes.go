package compare

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/storage/volume"

	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/controller"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/advise"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/diagnose"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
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

// markNewDriverGap sets the Unknown of each Assessment after the change, if a workload without a running Pod can newly
// get a node that lacks one of its CSI drivers. If the change starts the workload, every such node counts.
func markNewDriverGap(before, after []Assessment, oldGaps, gaps []restart.DriverGap) {
	c := Change{Before: before[0], After: after[0]}
	at := slices.IndexFunc(gaps, func(gap restart.DriverGap) bool { return c.startsWorkload() || !slices.Contains(oldGaps, gap) })
	couldNotStart := c.Before.Has(diagnose.ResultDenied) && !c.startsWorkload()
	if at < 0 || couldNotStart || c.After.Has(diagnose.ResultPending) {
		return
	}

	advice := advise.OfDoubt(gaps[at].Doubt())
	advice.Fixes = []fix.Fix{{Kind: fix.Correct, Actor: fix.Admin, Text: "first run that driver on every node that the workload can use"}}
	for i := range after {
		after[i].setUnknown(advice, doubtedPod{driverGap: gaps[at]})
	}
}
