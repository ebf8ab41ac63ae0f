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

// claimSteps is what a claim costs at a node. A selector is read anew there, at a step for each byte.
const claimSteps = 8

// find is a volume for each claim that waits for a node, the smallest claim first, or why
// there is none for one of them.
func (f *volumeBinding) find(n *cluster.NodeInfo) ([]cluster.Binding, *Reason) {
	var found []cluster.Binding
	var free, lacking []*v1.PersistentVolumeClaim
	for _, claim := range f.delayed {
		switch node, selected := claim.Annotations[volume.AnnSelectedNode]; {
		case !selected:
			free = append(free, claim)
		case node != n.Name:
			return nil, ofClaim(claim, "is about to be bound for node "+node)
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
			return nil, ofClaim(claim, "has a selector that cannot be read")
		case pv == nil:
			lacking = append(lacking, claim)
		default:
			taken[pv.Name] = pv
			found = append(found, cluster.Binding{Claim: claim, Volume: pv})
		}
	}
	for _, claim := range lacking {
		room, reason := f.provisions(claim, n)
		if reason != nil {
			return nil, reason
		}
		found = append(found, cluster.Binding{Claim: claim, Room: room})
	}
	return found, nil
}

// provisions is where the class of a claim makes a volume for a node, as far as its driver
// tells, or why it does not.
func (f *volumeBinding) provisions(claim *v1.PersistentVolumeClaim, n *cluster.NodeInfo) (*storagev1.CSIStorageCapacity, *Reason) {
	class := f.Storage.Class(volume.GetPersistentVolumeClaimClass(claim))
	if class.Provisioner == "" || class.Provisioner == volume.NotSupportedProvisioner {
		if !f.Storage.Read(cluster.PersistentVolumes) {
			return nil, nil
		}
		return nil, ofClaim(claim, "finds no volume that this node reaches, and StorageClass "+class.Name+" makes none")
	}
	if allowed := selectorOf(class.AllowedTopologies); allowed != nil {
		if ok, err := corev1.MatchNodeSelectorTerms(n.Node, allowed); !ok || err != nil {
			reason := ofClaim(claim, "wants StorageClass "+class.Name+", which is only at "+podinfo.SelectorText(allowed))
			reason.Term = podinfo.SelectorText(allowed)
			return nil, reason
		}
	}
	return f.space(claim, class, n)
}

// space is room for a claim, or why there is none; neither where the driver does not say how
// much there is.
func (f *volumeBinding) space(claim *v1.PersistentVolumeClaim, class *storagev1.StorageClass, n *cluster.NodeInfo) (*storagev1.CSIStorageCapacity, *Reason) {
	size, asks := claim.Spec.Resources.Requests[v1.ResourceStorage]
	if !asks || !tracks(f.Storage.Driver(class.Provisioner)) || !f.Storage.Read(cluster.CSIStorageCapacities) {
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
	return nil, ofClaim(claim, "wants "+size.String()+", and StorageClass "+class.Name+" has not as much room there")
}

// tracks says whether a driver tells how much room there is.
func tracks(driver *storagev1.CSIDriver) bool {
	return driver != nil && driver.Spec.StorageCapacity != nil && *driver.Spec.StorageCapacity
}

// selectorOf are the nodes for which a class makes volumes; nil for all.
func selectorOf(allowed []v1.TopologySelectorTerm) *v1.NodeSelector {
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

// Reserve binds the claims that waited for a node, of volumes and of devices, to what there
// is for them, for those who come after the Pod.
func Reserve(o *cluster.Overlay, r *podinfo.PodInfo, on *cluster.NodeInfo) {
	if r.Kind == podinfo.Machine || len(r.Volumes)+len(r.Claims) == 0 {
		return
	}
	c := o.NewCycle(r, "")
	if f := (&volumeBinding{}); f.PreFilter(c, nil) {
		found, _ := f.find(on)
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
