package change

import (
	corev1 "k8s.io/api/core/v1"
	nodev1 "k8s.io/api/node/v1"
	resourcev1 "k8s.io/api/resource/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	storagev1 "k8s.io/api/storage/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// This file handles the new objects that come with a workload, such as its claim.

// asCreated returns an object as it would be stored on creation. It returns nil if a State does not hold its
// kind, or if it cannot be decoded. The effect of such an object is reported as unknown.
func asCreated(d *manifest.Document) client.Object {
	entry := state.Lookup(d.Object.GroupKind)
	if entry == nil {
		return nil
	}
	object, _, err := entry.Decode(d.JSON, d.Object.Namespace)
	if err != nil {
		return nil
	}

	// The API server ignores the status of a manifest. The scheduler model treats a claim without a phase as new.
	switch o := object.(type) {
	case *corev1.PersistentVolumeClaim:
		o.Status = corev1.PersistentVolumeClaimStatus{}
	case *corev1.PersistentVolume:
		o.Status = corev1.PersistentVolumeStatus{Phase: corev1.VolumeAvailable}
	case *corev1.ResourceQuota:
		o.Status = corev1.ResourceQuotaStatus{}
	}
	return object
}

// isModelled reports whether the scan covers the effect of creating an object. The scan does not simulate the
// workloads that the change leaves as they are. So it covers an object that affects only the workloads which name
// it, such as a claim. It does not cover a new default StorageClass or PriorityClass, which can affect any workload.
// It covers a ResourceQuota or LimitRange only in a new namespace, where every workload is part of the change.
func isModelled(object client.Object, inNewNamespace bool) bool {
	switch o := object.(type) {
	case *corev1.PersistentVolumeClaim, *corev1.PersistentVolume, *nodev1.RuntimeClass, *resourcev1.ResourceClaimTemplate:
		return true
	case *storagev1.StorageClass:
		isDefault := o.Annotations["storageclass.kubernetes.io/is-default-class"] == "true"
		isBetaDefault := o.Annotations["storageclass.beta.kubernetes.io/is-default-class"] == "true"
		return !isDefault && !isBetaDefault
	case *schedulingv1.PriorityClass:
		return !o.GlobalDefault
	case *corev1.ResourceQuota, *corev1.LimitRange:
		return inNewNamespace
	}
	return false
}
