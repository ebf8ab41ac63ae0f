package filter

import (
	"slices"

	v1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/storage/volume"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// claimSteps is the base cost of one claim on one node. The claim's selector is parsed again for
// each node, which adds one step per byte.
const claimSteps = 8

// findBindings finds storage on a node for each delayed claim, smallest claim first. It returns a
// reason if some claim cannot be satisfied.
func (f *volumeBinding) findBindings(n *cluster.NodeInfo) ([]cluster.Binding, *Reason) {
	var found []cluster.Binding
	var free, lacking []*v1.PersistentVolumeClaim
	for _, claim := range f.delayed {
		switch node, selected := claim.Annotations[volume.AnnSelectedNode]; {
		case !selected:
			free = append(free, claim)
		case node != n.Name:
			return nil, claimReason(claim, "is about to be bound for node "+node)
		default:
			lacking = append(lacking, claim)
		}
	}
	slices.SortStableFunc(free, func(a, b *v1.PersistentVolumeClaim) int {
		return a.Spec.Resources.Requests.Storage().Cmp(*b.Spec.Resources.Requests.Storage())
	})
	taken := map[string]*v1.PersistentVolume{}
	for _, claim := range free {
		among, selector := f.volumes[volume.GetPersistentVolumeClaimClass(claim)], claim.Spec.Selector.Size()
		if !f.Spend(claimSteps + selector + len(among)*(1+selector/64)) {
			return nil, nil
		}
		pv, err := volume.FindMatchingVolume(claim, among, n.Node, taken, true, true)
		switch {
		case err != nil:
			return nil, claimReason(claim, "has a selector that cannot be read")
		case pv == nil:
			lacking = append(lacking, claim)
		default:
			taken[pv.Name] = pv
			found = append(found, cluster.Binding{Claim: claim, Volume: pv})
		}
	}
	for _, claim := range lacking {
		room, reason := f.checkProvisioning(claim, n)
		if reason != nil {
			return nil, reason
		}
		found = append(found, cluster.Binding{Claim: claim, Room: room})
	}
	return found, nil
}

// checkProvisioning returns a reason if the claim's StorageClass cannot provision a volume for the
// node. Otherwise it returns the capacity that would be used, if the driver reports any.
func (f *volumeBinding) checkProvisioning(claim *v1.PersistentVolumeClaim, n *cluster.NodeInfo) (*storagev1.CSIStorageCapacity, *Reason) {
	class := f.Storage.Class(volume.GetPersistentVolumeClaimClass(claim))
	if class.Provisioner == "" || class.Provisioner == volume.NotSupportedProvisioner {
		if !f.Storage.Read(cluster.PersistentVolumes) {
			return nil, nil
		}
		return nil, claimReason(claim, "finds no volume that this node reaches, and StorageClass "+class.Name+" makes none")
	}
	if allowed := selectorForTopologies(class.AllowedTopologies); allowed != nil {
		if ok, err := corev1.MatchNodeSelectorTerms(n.Node, allowed); !ok || err != nil {
			reason := claimReason(claim, "wants StorageClass "+class.Name+", which is only at "+podinfo.SelectorText(allowed))
			reason.Term = podinfo.SelectorText(allowed)
			return nil, reason
		}
	}
	return f.findCapacity(claim, class, n)
}

// findCapacity returns a CSIStorageCapacity that fits the claim, or a reason if there is none. Both
// are nil if the capacity is not known.
func (f *volumeBinding) findCapacity(claim *v1.PersistentVolumeClaim, class *storagev1.StorageClass, n *cluster.NodeInfo) (*storagev1.CSIStorageCapacity, *Reason) {
	size, asks := claim.Spec.Resources.Requests[v1.ResourceStorage]
	if !asks || !reportsCapacity(f.Storage.Driver(class.Provisioner)) || !f.Storage.Read(cluster.CSIStorageCapacities) {
		return nil, nil
	}
	for _, c := range f.Storage.Capacities(class.Name) {
		most := c.Capacity
		if c.MaximumVolumeSize != nil {
			most = c.MaximumVolumeSize
		}
		if most == nil || most.Value() < size.Value() || c.NodeTopology == nil {
			continue
		}
		if !f.Spend(c.NodeTopology.Size()) {
			return nil, nil
		}
		if nodes, err := metav1.LabelSelectorAsSelector(c.NodeTopology); err == nil && nodes.Matches(labels.Set(n.Node.Labels)) {
			return c, nil
		}
	}
	return nil, claimReason(claim, "wants "+size.String()+", and StorageClass "+class.Name+" has not as much room there")
}

// reportsCapacity reports whether the driver publishes CSIStorageCapacity objects.
func reportsCapacity(driver *storagev1.CSIDriver) bool {
	return driver != nil && driver.Spec.StorageCapacity != nil && *driver.Spec.StorageCapacity
}

// selectorForTopologies converts a StorageClass's allowedTopologies to a node selector. Nil means
// all nodes.
func selectorForTopologies(allowed []v1.TopologySelectorTerm) *v1.NodeSelector {
	if len(allowed) == 0 {
		return nil
	}
	all := &v1.NodeSelector{}
	for _, term := range allowed {
		var next v1.NodeSelectorTerm
		for _, r := range term.MatchLabelExpressions {
			next.MatchExpressions = append(next.MatchExpressions, v1.NodeSelectorRequirement{Key: r.Key, Operator: v1.NodeSelectorOpIn, Values: r.Values})
		}
		all.NodeSelectorTerms = append(all.NodeSelectorTerms, next)
	}
	return all
}

// Reserve binds the Pod's pending volume and device claims on the given node, so that later
// requests see them as taken.
func Reserve(o *cluster.Overlay, r *podinfo.PodInfo, on *cluster.NodeInfo) {
	if r.Kind == podinfo.Machine || len(r.Volumes)+len(r.Claims) == 0 {
		return
	}
	c := o.NewCycle(r, "")
	if f := (&volumeBinding{}); f.PreFilter(c, nil) {
		found, _ := f.findBindings(on)
		for _, b := range found {
			if b.Volume == nil {
				b.Volume = o.Storage.Provisioned(b.Claim, on.Node)
			}
			o.Storage = o.Storage.With(b.Claim, b.Volume)
		}
	}
	if f := (&dynamicResources{}); f.PreFilter(c, nil) && f.allocate != nil {
		found, _ := f.allocate(on.Node, f.waiting)
		for i := range found {
			o.Storage = o.Storage.WithDevices(f.waiting[i], &found[i])
		}
	}
}
