package compare

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/storage/volume"

	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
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
	for _, claim := range inventory.ClaimsOf(&pod.Spec) {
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

// findDriverRisk returns a doubt if a workload without a running Pod becomes more likely to get a node that lacks one of
// its CSI drivers. Otherwise it returns nil.
func findDriverRisk(in *Sides, s *inventory.Subject, before, after Assessment) *doubt {
	was, is := in.Before.drivers[s.AsStored()], in.After.drivers[s]
	if is.Gaps == nil {
		return nil
	}

	// An old gap counts too if the change starts the workload, or moves it off nodes that work. To delete, cordon or
	// taint such a node is no move: routine maintenance must not fail for a risk that exists anyway.
	left := was.Working.Difference(is.Working)
	for _, node := range in.Nodes {
		if node.Before != nil {
			left.Delete(node.Before.Name)
		}
	}
	c := Change{Before: before, After: after}
	countsAll := c.wakesWorkload() || len(left) > 0

	at := slices.IndexFunc(is.Gaps, func(gap restart.DriverGap) bool { return countsAll || !slices.Contains(was.Gaps, gap) })
	couldNotStart := c.Before.Has(diagnose.ResultDenied) && !c.wakesWorkload()
	if at < 0 || couldNotStart || c.After.Has(diagnose.ResultPending) {
		return nil
	}

	advice := advise.OfDoubt(is.Gaps[at].Doubt())
	advice.Fixes = []fix.Fix{advise.RunDriver("that driver", "on every node that the workload can use")}
	return &doubt{advice, doubtedPod{driverGap: is.Gaps[at]}}
}
