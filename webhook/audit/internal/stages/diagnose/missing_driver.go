package diagnose

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/restart"
	"github.com/cozystack/affinityclass/webhook/audit/internal/volumes"
)

// driverStartTimeout is how long a new node may take to register its CSI drivers.
const driverStartTimeout = 5 * time.Minute

// checkDrivers finds a Pod that cannot start, because its node lacks the CSI driver of one of its volumes. The restart
// stage does not find it, because that assumes that a Pod can return to its node.
func checkDrivers(d *Diagnosis, it *admit.Item) {
	isStarting := it.IsScheduled() && it.MayAwaitMount && it.Ends.IsZero()
	if !isStarting || !it.HasFullSpec() || len(it.FullSpec.Volumes) == 0 {
		return
	}

	// The kubelet creates the CSINode when the node joins. A node that is not ready has another fault, or is rebooting.
	_ = d.Lookups.LoadPlacement() // a CSINode that was not read is nil
	csiNode := d.Cluster.State.Placement().NewOverlay(0).Storage.Node(it.Node)
	if csiNode == nil || d.Cluster.Now.Sub(csiNode.CreationTimestamp.Time) < driverStartTimeout || isNotReady(d.Cluster.Node(it.Node)) {
		return
	}

	if driver := volumes.MissingDriver(csiNode, driversOf(d, it)); driver != "" {
		limit := d.LimitOf(it)
		cause := restart.NewCause(restart.CauseVolume, limit)
		cause.LacksDriver, cause.Term = true, driver
		d.add(Fact{Kind: DriverMissing, Item: it, Limit: limit, Cause: cause, Observed: true})
	}
}

// driversOf returns the CSI drivers that the volumes of an existing Pod need.
func driversOf(d *Diagnosis, it *admit.Item) (drivers []string) {
	// A bound or inline CSI volume needs its driver even if no node has that.
	pod := it.ExistingPod()
	for _, claim := range it.Claims {
		if bound, _ := d.Lookups.BoundVolume(pod.Namespace, claim); bound != nil && bound.Spec.CSI != nil { // checkVolumes reports the error
			drivers = append(drivers, bound.Spec.CSI.Driver)
		}
	}
	for i := range pod.Spec.Volumes {
		if inline := pod.Spec.Volumes[i].CSI; inline != nil {
			drivers = append(drivers, inline.Driver)
		}
	}

	// The scheduler model adds the drivers of ephemeral and migrated volumes.
	request, err := placement.FromPod(pod)
	if err != nil {
		return drivers
	}
	d.Lookups.LoadVolumes(pod.Namespace, it.Claims)
	return append(drivers, volumes.NeededDrivers(d.Cluster.State.Placement(), pod, request, "")...)
}

// isNotReady reports whether a node, which is nil if it was not read, is known not to be ready.
func isNotReady(node *corev1.Node) bool {
	return node != nil && slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status != corev1.ConditionTrue
	})
}
