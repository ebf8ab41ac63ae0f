package filter

import (
	"cmp"
	"slices"

	v1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/storage/volume"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
	classvolume "github.com/cozystack/affinityclass/affinityclass/volume"
)

// This file is the part of the VolumeBinding filter that finds storage on one node for unbound claims: an
// existing volume, or a StorageClass that can provision one. These claims use WaitForFirstConsumer, and are
// called delayed. Spend charges the work, counted in steps, to a limit.

// claimSteps is the base cost of one claim on one node. The claim's selector is parsed again for
// each node, which adds one step per byte.
const claimSteps = 8

// findBindings finds storage on a node for each delayed claim. It returns a reason if some claim cannot
// be satisfied.
// Source: FindPodVolumes and findMatchingVolumes of kube-scheduler's plugin volumebinding, v1.37.2.
func (f *volumeBinding) findBindings(n *cluster.NodeInfo) ([]cluster.Binding, *Reason) {
	// A claim that already has a selected node is being provisioned for that node.
	var toMatch, toProvision []*v1.PersistentVolumeClaim
	for _, claim := range f.delayed {
		node, selected := claim.Annotations[volume.AnnSelectedNode]
		switch {
		case !selected:
			toMatch = append(toMatch, claim)
		case node != n.Name:
			return nil, claimReason(claim, "is about to be bound for node "+node)
		default:
			toProvision = append(toProvision, claim)
		}
	}

	// Match the other claims with existing volumes, smallest claim first.
	slices.SortStableFunc(toMatch, func(a, b *v1.PersistentVolumeClaim) int {
		return a.Spec.Resources.Requests.Storage().Cmp(*b.Spec.Resources.Requests.Storage())
	})
	var bindings []cluster.Binding
	taken := map[string]*v1.PersistentVolume{}
	for _, claim := range toMatch {
		volumes := f.volumes[volume.GetPersistentVolumeClaimClass(claim)]
		selectorBytes := claim.Spec.Selector.Size()
		if !f.Spend(claimSteps + selectorBytes + len(volumes)*(1+selectorBytes/64)) {
			return nil, nil // the step limit is exceeded, so the caller discards the result
		}

		const (
			delayBinding               = true
			matchVolumeAttributesClass = true
		)
		pv, err := volume.FindMatchingVolume(claim, volumes, n.Node, taken, delayBinding, matchVolumeAttributesClass)
		switch {
		case err != nil:
			return nil, claimReason(claim, "has an invalid selector")
		case pv == nil:
			toProvision = append(toProvision, claim)
		default:
			taken[pv.Name] = pv
			bindings = append(bindings, cluster.Binding{Claim: claim, Volume: pv})
		}
	}

	for _, claim := range toProvision {
		capacity, reason := f.checkProvisioning(claim, n)
		if reason != nil {
			return nil, reason
		}
		bindings = append(bindings, cluster.Binding{Claim: claim, Room: capacity})
	}
	return bindings, nil
}

// checkProvisioning returns a reason if the claim's StorageClass cannot provision a volume for the
// node. Otherwise it returns the capacity that would be used, if the driver reports any.
// Source: checkVolumeProvisions of kube-scheduler's plugin volumebinding, v1.37.2.
func (f *volumeBinding) checkProvisioning(claim *v1.PersistentVolumeClaim, n *cluster.NodeInfo) (*storagev1.CSIStorageCapacity, *Reason) {
	class := f.Storage.Class(volume.GetPersistentVolumeClaimClass(claim)) // addUnboundClaim has checked that it exists
	if class.Provisioner == "" || class.Provisioner == volume.NotSupportedProvisioner {
		if !f.Storage.Read(cluster.PersistentVolumes) {
			return nil, nil // volumes were not loaded, so a matching one may exist
		}
		return nil, claimReason(claim, "has no matching volume on this node, and StorageClass "+class.Name+" does not provision volumes")
	}

	if allowed := classvolume.AllowedNodes(class); allowed != nil {
		if ok, err := corev1.MatchNodeSelectorTerms(n.Node, allowed); !ok || err != nil {
			reason := claimReason(claim, "needs StorageClass "+class.Name+", which is only at "+podinfo.SelectorText(allowed))
			reason.Term = podinfo.SelectorText(allowed)
			return nil, reason
		}
	}
	return f.findCapacity(claim, class, n)
}

// findCapacity returns a CSIStorageCapacity that fits the claim, or a reason if there is none. Both
// are nil if the capacity is not known.
// Source: hasEnoughCapacity of kube-scheduler's plugin volumebinding, v1.37.2.
func (f *volumeBinding) findCapacity(claim *v1.PersistentVolumeClaim, class *storagev1.StorageClass, n *cluster.NodeInfo) (*storagev1.CSIStorageCapacity, *Reason) {
	size, hasSize := claim.Spec.Resources.Requests[v1.ResourceStorage]
	if !hasSize || !reportsCapacity(f.Storage.Driver(class.Provisioner)) || !f.Storage.Read(cluster.CSIStorageCapacities) {
		return nil, nil
	}

	for _, c := range f.Storage.Capacities(class.Name) {
		maxSize := cmp.Or(c.MaximumVolumeSize, c.Capacity)
		isLargeEnough := maxSize != nil && maxSize.Cmp(size) >= 0
		if !isLargeEnough || c.NodeTopology == nil { // without a topology, no node can reach the storage
			continue
		}

		if !f.Spend(c.NodeTopology.Size()) {
			return nil, nil // the step limit is exceeded
		}
		if nodes, err := metav1.LabelSelectorAsSelector(c.NodeTopology); err == nil && nodes.Matches(labels.Set(n.Node.Labels)) {
			return c, nil
		}
	}
	return nil, claimReason(claim, "requests "+size.String()+", and StorageClass "+class.Name+" has too little capacity for this node")
}

// reportsCapacity reports whether the driver publishes CSIStorageCapacity objects.
func reportsCapacity(driver *storagev1.CSIDriver) bool {
	return driver != nil && driver.Spec.StorageCapacity != nil && *driver.Spec.StorageCapacity
}
