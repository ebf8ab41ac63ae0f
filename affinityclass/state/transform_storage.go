package state

import (
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/component-helpers/storage/volume"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// cutBut is cutMeta that leaves some annotations.
func cutBut(m *metav1.ObjectMeta, keys ...string) {
	kept := m.Annotations
	cutMeta(m)
	for _, key := range keys {
		if value, ok := kept[key]; ok {
			metav1.SetMetaDataAnnotation(m, key, value)
		}
	}
}

func cutClaim(c *corev1.PersistentVolumeClaim) {
	owner := metav1.GetControllerOfNoCopy(c)
	cutBut(&c.ObjectMeta, volume.AnnBindCompleted, volume.AnnSelectedNode, corev1.BetaStorageClassAnnotation)
	if owner != nil {
		c.OwnerReferences = []metav1.OwnerReference{*owner}
	}
	c.Labels, c.Status = nil, corev1.PersistentVolumeClaimStatus{Phase: c.Status.Phase}
	if outsized(c) { // a preview says that its selector cannot be read
		unreadable := &metav1.LabelSelector{MatchLabels: map[string]string{placement.PartlyRead: ""}}
		c.Spec = corev1.PersistentVolumeClaimSpec{VolumeName: c.Spec.VolumeName, StorageClassName: c.Spec.StorageClassName, Selector: unreadable}
	}
	if c.Size() > mostBytes { // names that nothing has
		c.Annotations, c.OwnerReferences, c.Spec.VolumeName, c.Status.Phase = nil, nil, "", ""
	}
}

// cutVolume leaves of a CSI volume its driver and handle, and nothing of its secrets.
func cutVolume(v *corev1.PersistentVolume) {
	cutBut(&v.ObjectMeta, corev1.BetaStorageClassAnnotation)
	if csi := v.Spec.CSI; csi != nil {
		v.Spec.CSI = &corev1.CSIPersistentVolumeSource{Driver: csi.Driver, VolumeHandle: csi.VolumeHandle}
	}
	v.Spec.MountOptions = nil
	v.Status = corev1.PersistentVolumeStatus{Phase: v.Status.Phase}
}

func cutStorageClass(c *storagev1.StorageClass) {
	created := c.CreationTimestamp
	cutBut(&c.ObjectMeta, "storageclass.kubernetes.io/is-default-class", "storageclass.beta.kubernetes.io/is-default-class")
	c.CreationTimestamp, c.Parameters, c.MountOptions = created, nil, nil
}

func cutCSINode(n *storagev1.CSINode) { cutBut(&n.ObjectMeta, corev1.MigratedPluginsAnnotationKey) }

func cutCSIDriver(d *storagev1.CSIDriver) {
	cutMeta(&d.ObjectMeta)
	d.Spec = storagev1.CSIDriverSpec{StorageCapacity: d.Spec.StorageCapacity, PreventPodSchedulingIfMissing: d.Spec.PreventPodSchedulingIfMissing}
}

// cutCapacity leaves no room in one that no driver wrote: it stands in a namespace, which may be a tenant's.
func cutCapacity(c *storagev1.CSIStorageCapacity) {
	cutMeta(&c.ObjectMeta)
	if c.Labels = nil; outsized(c) {
		c.NodeTopology, c.Capacity, c.MaximumVolumeSize = nil, nil, nil
	}
}

func cutAttachment(a *storagev1.VolumeAttachment) {
	cutMeta(&a.ObjectMeta)
	a.Spec.Source.InlineVolumeSpec, a.Status = nil, storagev1.VolumeAttachmentStatus{}
}
