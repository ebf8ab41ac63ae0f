package state

import (
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/component-helpers/storage/volume"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// This file strips unused fields from watched storage objects, to save memory.

// stripMetaExcept is like stripMeta, but keeps the given annotations.
func stripMetaExcept(m *metav1.ObjectMeta, keys ...string) {
	annotations := m.Annotations
	stripMeta(m)
	for _, key := range keys {
		if value, ok := annotations[key]; ok {
			metav1.SetMetaDataAnnotation(m, key, value)
		}
	}
}

// stripClaim keeps what volume binding reads. A tenant writes claims, so it also limits their size.
func stripClaim(c *corev1.PersistentVolumeClaim) {
	owner := metav1.GetControllerOfNoCopy(c)
	stripMetaExcept(&c.ObjectMeta, volume.AnnBindCompleted, volume.AnnSelectedNode, corev1.BetaStorageClassAnnotation)
	if owner != nil {
		c.OwnerReferences = []metav1.OwnerReference{*owner}
	}
	c.Labels = nil
	c.Status = corev1.PersistentVolumeClaimStatus{Phase: c.Status.Phase}

	// Drop most of an oversized claim's spec. A selector on the key PartlyRead, which is not a valid label
	// key, marks the claim, so that a preview reports it as unreadable instead of trusting what is left.
	if tooLarge(c) {
		unreadable := &metav1.LabelSelector{MatchLabels: map[string]string{placement.PartlyRead: ""}}
		c.Spec = corev1.PersistentVolumeClaimSpec{VolumeName: c.Spec.VolumeName, StorageClassName: c.Spec.StorageClassName, Selector: unreadable}
	}

	// If the claim is still too large, the names that are left are too long to refer to any object, so drop them too.
	if c.Size() > maxObjectBytes {
		c.Annotations = nil
		c.OwnerReferences = nil
		c.Spec.VolumeName = ""
		c.Status.Phase = ""
	}
}

// stripVolume drops mount options and, for a CSI volume, everything but the driver and handle,
// including secret references.
func stripVolume(v *corev1.PersistentVolume) {
	stripMetaExcept(&v.ObjectMeta, corev1.BetaStorageClassAnnotation)
	if csi := v.Spec.CSI; csi != nil {
		v.Spec.CSI = &corev1.CSIPersistentVolumeSource{Driver: csi.Driver, VolumeHandle: csi.VolumeHandle}
	}
	v.Spec.MountOptions = nil
	v.Status = corev1.PersistentVolumeStatus{Phase: v.Status.Phase}
}

func stripStorageClass(c *storagev1.StorageClass) {
	created := c.CreationTimestamp // it decides between several default classes
	stripMetaExcept(&c.ObjectMeta, "storageclass.kubernetes.io/is-default-class", "storageclass.beta.kubernetes.io/is-default-class")
	c.CreationTimestamp = created
	c.Parameters = nil
	c.MountOptions = nil
}

func stripCSINode(n *storagev1.CSINode) {
	created := n.CreationTimestamp
	stripMetaExcept(&n.ObjectMeta, corev1.MigratedPluginsAnnotationKey)
	n.CreationTimestamp = created // a scan gives a new node time to start its storage plugins
}

func stripCSIDriver(d *storagev1.CSIDriver) {
	stripMeta(&d.ObjectMeta)
	d.Spec = storagev1.CSIDriverSpec{
		AttachRequired:                d.Spec.AttachRequired,
		StorageCapacity:               d.Spec.StorageCapacity,
		PreventPodSchedulingIfMissing: d.Spec.PreventPodSchedulingIfMissing,
	}
}

// stripCapacity treats an oversized CSIStorageCapacity as having no capacity. No driver writes such
// an object, but the kind is namespaced, so a tenant can.
func stripCapacity(c *storagev1.CSIStorageCapacity) {
	stripMeta(&c.ObjectMeta)
	c.Labels = nil
	if tooLarge(c) {
		c.NodeTopology = nil
		c.Capacity = nil
		c.MaximumVolumeSize = nil
	}
}

func stripAttachment(a *storagev1.VolumeAttachment) {
	stripMeta(&a.ObjectMeta)
	a.Spec.Source.InlineVolumeSpec = nil
	a.Status = storagev1.VolumeAttachmentStatus{}
}
