package state

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// The kinds that describe volumes and the nodes that can access them.
var (
	PersistentVolumeClaim = schema.GroupKind{Kind: string(placement.PersistentVolumeClaims)}
	PersistentVolume      = schema.GroupKind{Kind: string(placement.PersistentVolumes)}
	StorageClass          = schema.GroupKind{Group: storagev1.GroupName, Kind: string(placement.StorageClasses)}
	CSINode               = schema.GroupKind{Group: storagev1.GroupName, Kind: string(placement.CSINodes)}
	CSIDriver             = schema.GroupKind{Group: storagev1.GroupName, Kind: string(placement.CSIDrivers)}
	CSIStorageCapacity    = schema.GroupKind{Group: storagev1.GroupName, Kind: string(placement.CSIStorageCapacities)}
	VolumeAttachment      = schema.GroupKind{Group: storagev1.GroupName, Kind: string(placement.VolumeAttachments)}
)

// The kinds that describe devices (dynamic resource allocation).
var (
	ResourceClaim         = schema.GroupKind{Group: resourcev1.GroupName, Kind: string(placement.ResourceClaims)}
	ResourceClaimTemplate = schema.GroupKind{Group: resourcev1.GroupName, Kind: string(placement.ResourceClaimTemplates)}
	ResourceSlice         = schema.GroupKind{Group: resourcev1.GroupName, Kind: string(placement.ResourceSlices)}
	DeviceClass           = schema.GroupKind{Group: resourcev1.GroupName, Kind: string(placement.DeviceClasses)}
	DeviceTaintRule       = schema.GroupKind{Group: resourcev1.GroupName, Kind: string(placement.DeviceTaintRules)}
)

// Storage returns the storage and device kinds that a State with these options uses. A preview
// works without them, and then notes that they were not read.
func Storage(options Options) []schema.GroupKind {
	var kinds []schema.GroupKind
	for _, entry := range slices.Concat(storageEntries(), deviceEntries()) {
		if !entry.ignored(options) {
			kinds = append(kinds, entry.GroupKind())
		}
	}
	return kinds
}

func storageEntries() []*Kind {
	return []*Kind{
		newStorageKind(PersistentVolumeClaim, "persistentvolumeclaims", false, func() *corev1.PersistentVolumeClaim { return &corev1.PersistentVolumeClaim{} }, stripClaim),
		newStorageKind(PersistentVolume, "persistentvolumes", true, func() *corev1.PersistentVolume { return &corev1.PersistentVolume{} }, stripVolume),
		newStorageKind(StorageClass, "storageclasses", true, func() *storagev1.StorageClass { return &storagev1.StorageClass{} }, stripStorageClass),
		newStorageKind(CSINode, "csinodes", true, func() *storagev1.CSINode { return &storagev1.CSINode{} }, stripCSINode),
		newStorageKind(CSIDriver, "csidrivers", true, func() *storagev1.CSIDriver { return &storagev1.CSIDriver{} }, stripCSIDriver),
		newStorageKind(CSIStorageCapacity, "csistoragecapacities", false, func() *storagev1.CSIStorageCapacity { return &storagev1.CSIStorageCapacity{} }, stripCapacity),
		newStorageKind(VolumeAttachment, "volumeattachments", true, func() *storagev1.VolumeAttachment { return &storagev1.VolumeAttachment{} }, stripAttachment),
	}
}

func deviceEntries() []*Kind {
	entries := []*Kind{
		newStorageKind(ResourceClaim, "resourceclaims", false, func() *resourcev1.ResourceClaim { return &resourcev1.ResourceClaim{} },
			func(c *resourcev1.ResourceClaim) { stripMeta(&c.ObjectMeta) }),
		newStorageKind(ResourceClaimTemplate, "resourceclaimtemplates", false, func() *resourcev1.ResourceClaimTemplate { return &resourcev1.ResourceClaimTemplate{} },
			func(t *resourcev1.ResourceClaimTemplate) { stripMeta(&t.ObjectMeta) }),
		newStorageKind(ResourceSlice, "resourceslices", true, func() *resourcev1.ResourceSlice { return &resourcev1.ResourceSlice{} },
			func(s *resourcev1.ResourceSlice) { stripMeta(&s.ObjectMeta) }),
		newStorageKind(DeviceClass, "deviceclasses", true, func() *resourcev1.DeviceClass { return &resourcev1.DeviceClass{} },
			func(c *resourcev1.DeviceClass) { stripMeta(&c.ObjectMeta) }),
		newStorageKind(DeviceTaintRule, "devicetaintrules", true, func() *resourcev1.DeviceTaintRule { return &resourcev1.DeviceTaintRule{} },
			func(r *resourcev1.DeviceTaintRule) { stripMeta(&r.ObjectMeta) }),
	}
	for _, entry := range entries {
		entry.category, entry.Optional = deviceKinds, true
	}
	return entries
}

func newStorageKind[T client.Object](kind schema.GroupKind, resource string, cluster bool, empty func() T, cut func(T)) *Kind {
	entry := Kind{GroupVersionKind: kind.WithVersion("v1"), Resource: resource, Cluster: cluster, category: storageKinds}
	entry.strip = func(_ Options, object client.Object) {
		if typed, ok := object.(T); ok {
			cut(typed)
		}
	}
	return newPlacementKind(entry, empty)
}

// newPlacementKind returns a registry entry whose objects go into the placement snapshot unchanged.
func newPlacementKind[T client.Object](entry Kind, empty func() T) *Kind {
	return newKind(entry, empty,
		func(s *State, object T) error { s.placement.Set(object); return nil },
		func(s *State, name types.NamespacedName) { s.placement.Remove(placement.ObjectKind(entry.Kind), name) })
}
