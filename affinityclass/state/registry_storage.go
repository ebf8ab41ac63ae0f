package state

import (
	"slices"

	resourcev1 "k8s.io/api/resource/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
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

// The values of Kind.Cluster, for the tables below.
const (
	namespaced    = false
	clusterScoped = true
)

func storageEntries() []*Kind {
	return []*Kind{
		newVolumeKind(PersistentVolumeClaim, "persistentvolumeclaims", namespaced, stripClaim),
		newVolumeKind(PersistentVolume, "persistentvolumes", clusterScoped, stripVolume),
		newStorageKind(StorageClass, "storageclasses", clusterScoped, empty[storagev1.StorageClass], stripStorageClass),
		newStorageKind(CSINode, "csinodes", clusterScoped, empty[storagev1.CSINode], stripCSINode),
		newStorageKind(CSIDriver, "csidrivers", clusterScoped, empty[storagev1.CSIDriver], stripCSIDriver),
		newStorageKind(CSIStorageCapacity, "csistoragecapacities", namespaced, empty[storagev1.CSIStorageCapacity], stripCapacity),
		newVolumeKind(VolumeAttachment, "volumeattachments", clusterScoped, stripAttachment),
	}
}

func deviceEntries() []*Kind {
	entries := []*Kind{
		newStorageKind(ResourceClaim, "resourceclaims", namespaced, empty[resourcev1.ResourceClaim],
			func(c *resourcev1.ResourceClaim) { stripMeta(&c.ObjectMeta) }),
		newStorageKind(ResourceClaimTemplate, "resourceclaimtemplates", namespaced, empty[resourcev1.ResourceClaimTemplate],
			func(t *resourcev1.ResourceClaimTemplate) { stripMeta(&t.ObjectMeta) }),
		newStorageKind(ResourceSlice, "resourceslices", clusterScoped, empty[resourcev1.ResourceSlice],
			func(s *resourcev1.ResourceSlice) { stripMeta(&s.ObjectMeta) }),
		newStorageKind(DeviceClass, "deviceclasses", clusterScoped, empty[resourcev1.DeviceClass],
			func(c *resourcev1.DeviceClass) { stripMeta(&c.ObjectMeta) }),
		newStorageKind(DeviceTaintRule, "devicetaintrules", clusterScoped, empty[resourcev1.DeviceTaintRule],
			func(r *resourcev1.DeviceTaintRule) { stripMeta(&r.ObjectMeta) }),
	}

	// Device kinds differ from storage kinds in their category, and in that a cluster may not serve them.
	for _, entry := range entries {
		entry.category = deviceKinds
		entry.Optional = true
	}
	return entries
}

// newStorageKind returns the registry entry of a v1 kind whose objects go into the placement snapshot.
// strip removes the unused fields of an object before it is cached.
func newStorageKind[T client.Object](kind schema.GroupKind, resource string, cluster bool, newObject func() T, strip func(T)) *Kind {
	entry := Kind{GroupVersionKind: kind.WithVersion("v1"), Resource: resource, Cluster: cluster, category: storageKinds}
	entry.strip = func(_ Options, object client.Object) {
		if typed, ok := object.(T); ok {
			strip(typed)
		}
	}
	return newPlacementKind(entry, newObject)
}

// newVolumeKind is like newStorageKind for a kind that has an object for each volume. A cluster can have as many of them as
// Pods, so they are stripped even if they come from a file or a list.
func newVolumeKind[E any, T interface {
	*E
	client.Object
}](kind schema.GroupKind, resource string, cluster bool, strip func(T)) *Kind {
	entry := newStorageKind(kind, resource, cluster, func() T { return new(E) }, strip)
	set := entry.set
	entry.set = func(s *State, object client.Object) error {
		if typed, ok := object.(T); ok {
			stripped := T(new(*typed)) // strip replaces fields and edits no shared memory, so a shallow copy is enough
			strip(stripped)
			object = stripped
		}
		return set(s, object)
	}
	return entry
}
