package diagnose

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/component-helpers/storage/volume"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/volumes"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
)

// driverStartTimeout is how long a new node may take to register its CSI drivers.
const driverStartTimeout = 5 * time.Minute

// checkDrivers finds a Pod that cannot start, because its node lacks the CSI driver of one of its volumes, and reports
// whether it is one. The restart stage does not find it, because that assumes that a Pod can return to its node.
func checkDrivers(d *Diagnosis, it *admit.Item) bool {
	isStarting := it.MayAwaitMount && it.Ends.IsZero() && !it.Gated && !it.IsUnschedulable()
	if !isStarting || !it.HasFullSpec() || len(it.FullSpec.Volumes) == 0 {
		return false
	}

	node, drivers := driversOf(d, it)
	driver := d.driverMissingOn(node, drivers)
	if driver == "" {
		return false
	}

	limit := d.LimitOf(it)
	cause := restart.NewCause(restart.CauseVolume, limit)
	cause.LacksDriver, cause.Term = true, driver
	d.add(Fact{Kind: DriverMissing, Item: it, Limit: limit, Cause: cause, Observed: true, Node: node})
	return true
}

// driverMissingOn returns the first of the drivers that a node is known to lack for longer than a start takes, or "".
func (d *Diagnosis) driverMissingOn(node string, drivers []string) string {
	// The kubelet creates the CSINode when the node joins. A node that is not ready has another fault, or is rebooting.
	_ = d.Lookups.LoadPlacement() // a CSINode that was not read is nil
	csiNode := d.Cluster.State.Placement().NewOverlay(0).Storage.Node(node)
	if csiNode == nil || d.Cluster.Now.Sub(csiNode.CreationTimestamp.Time) < driverStartTimeout || isNotReady(d.Cluster.Node(node)) {
		return ""
	}
	return volumes.MissingDriver(csiNode, drivers)
}

// driversOf returns the node of an existing Pod, and the CSI drivers that its volumes need there.
//
// For a Pod without a node, that is the node which the scheduler has selected for one of its unbound claims, or "". The
// scheduler binds the Pod only after that claim has a volume, which a driver with topology creates only for its own nodes.
func driversOf(d *Diagnosis, it *admit.Item) (node string, drivers []string) {
	// A bound CSI volume needs its driver even if no node has that.
	pod := it.ExistingPod()
	for _, claim := range it.Claims {
		if bound, _ := d.Lookups.BoundVolume(pod.Namespace, claim); bound != nil && bound.Spec.CSI != nil { // checkVolumes reports the error
			drivers = append(drivers, bound.Spec.CSI.Driver)
		}
	}

	// The scheduler model adds the drivers of inline, unbound, ephemeral and migrated volumes.
	node = it.Node
	request, err := placement.FromPod(pod)
	if err != nil {
		return node, drivers
	}
	_ = d.Lookups.LoadPlacement() // a claim that was not read is nil
	d.Lookups.LoadVolumes(pod.Namespace, it.Claims)
	snapshot := d.Cluster.State.Placement()
	drivers = append(drivers, volumes.NeededDrivers(snapshot, request)...)

	storage := snapshot.NewOverlay(0).Storage
	for i := range request.Volumes {
		claim := storage.Claim(types.NamespacedName{Namespace: pod.Namespace, Name: request.Volumes[i].Claim(pod.Name)})
		if claim == nil || claim.Spec.VolumeName != "" {
			continue
		}
		node = cmp.Or(node, claim.Annotations[volume.AnnSelectedNode])

		// A CSIDriver shows that a provisioner is a CSI driver, even if no node has it.
		if class := storage.Class(volume.GetPersistentVolumeClaimClass(claim)); class != nil && storage.Driver(class.Provisioner) != nil {
			drivers = append(drivers, class.Provisioner)
		}
	}
	return node, drivers
}

// isNotReady reports whether a node, which is nil if it was not read, is known not to be ready.
func isNotReady(node *corev1.Node) bool {
	return node != nil && slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status != corev1.ConditionTrue
	})
}
