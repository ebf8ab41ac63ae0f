package cluster

import (
	v1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/component-helpers/storage/volume"
)

// Binding is the storage found on one node for a WaitForFirstConsumer claim: an existing volume, or
// capacity to provision one.
type Binding struct {
	Claim  *v1.PersistentVolumeClaim
	Volume *v1.PersistentVolume          // nil if a volume will be provisioned
	Room   *storagev1.CSIStorageCapacity // nil if the driver does not report capacity
}

// With returns a view in which the claim is bound to pv, which may be a new volume.
func (v *StorageView) With(claim *v1.PersistentVolumeClaim, pv *v1.PersistentVolume) *StorageView {
	claim, pv = claim.DeepCopy(), pv.DeepCopy()
	claim.Spec.VolumeName = pv.Name
	metav1.SetMetaDataAnnotation(&claim.ObjectMeta, volume.AnnBindCompleted, "yes")
	pv.Spec.ClaimRef = &v1.ObjectReference{Kind: string(PersistentVolumeClaims), Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID}
	pv.Status.Phase = v1.VolumeBound
	return v.with(claim, pv)
}

// Provisioned returns the volume that would be provisioned for a claim whose Pod runs on node. The
// volume is accessible from nodes with the same values for the driver's topology keys. If the
// driver is not registered on the node, the topology is unknown and HasUnknownTopology is true for
// the volume.
func (v *StorageView) Provisioned(claim *v1.PersistentVolumeClaim, node *v1.Node) *v1.PersistentVolume {
	pv := &v1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: "(of " + claim.Namespace + "/" + claim.Name + ")"}}
	pv.Spec.StorageClassName = volume.GetPersistentVolumeClaimClass(claim)
	pv.Spec.Capacity, pv.Spec.AccessModes, pv.Spec.VolumeMode = claim.Spec.Resources.Requests, claim.Spec.AccessModes, claim.Spec.VolumeMode
	driver := csiDriverName(v.Class(pv.Spec.StorageClassName).Provisioner)
	pv.Spec.CSI = &v1.CSIPersistentVolumeSource{Driver: driver, VolumeHandle: pv.Name}
	there := FindNodeDriver(v.Node(node.Name), driver)
	if there == nil {
		metav1.SetMetaDataAnnotation(&pv.ObjectMeta, unknownTopologyAnnotation, "")
		return pv
	}
	var same []v1.NodeSelectorRequirement
	for _, key := range there.TopologyKeys {
		if value, ok := node.Labels[key]; ok {
			same = append(same, v1.NodeSelectorRequirement{Key: key, Operator: v1.NodeSelectorOpIn, Values: []string{value}})
		}
	}
	if len(same) > 0 {
		pv.Spec.NodeAffinity = &v1.VolumeNodeAffinity{Required: &v1.NodeSelector{NodeSelectorTerms: []v1.NodeSelectorTerm{{MatchExpressions: same}}}}
	}
	return pv
}

// unknownTopologyAnnotation marks a simulated volume. It is not a valid annotation key, so no real
// volume has it.
const unknownTopologyAnnotation = "(placeless)"

// HasUnknownTopology reports whether pv is a simulated volume whose accessible nodes are unknown.
func HasUnknownTopology(pv *v1.PersistentVolume) bool {
	return metav1.HasAnnotation(pv.ObjectMeta, unknownTopologyAnnotation)
}
