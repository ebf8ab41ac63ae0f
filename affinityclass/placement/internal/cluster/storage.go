package cluster

import (
	"reflect"

	v1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
)

// ObjectKind is a kind of objects that are kept as they are. It is called as its type is.
type ObjectKind string

// The kinds that say where volumes and devices are and which nodes reach them, what a
// priorityClassName stands for, and what a namespace may use.
const (
	PersistentVolumeClaims ObjectKind = "PersistentVolumeClaim"
	PersistentVolumes      ObjectKind = "PersistentVolume"
	StorageClasses         ObjectKind = "StorageClass"
	CSINodes               ObjectKind = "CSINode"
	CSIDrivers             ObjectKind = "CSIDriver"
	CSIStorageCapacities   ObjectKind = "CSIStorageCapacity"
	VolumeAttachments      ObjectKind = "VolumeAttachment"
	ResourceClaims         ObjectKind = "ResourceClaim"
	ResourceClaimTemplates ObjectKind = "ResourceClaimTemplate"
	ResourceSlices         ObjectKind = "ResourceSlice"
	DeviceClasses          ObjectKind = "DeviceClass"
	DeviceTaintRules       ObjectKind = "DeviceTaintRule"
	PriorityClasses        ObjectKind = "PriorityClass"
	ResourceQuotas         ObjectKind = "ResourceQuota"
	MachineQuotas          ObjectKind = "MachineQuota"
)

// store holds the objects. A kind is unread until SetRead says that all there are were
// given, or, where it says nothing, until there is one: then what is not there does
// not exist.
type store struct {
	objects map[ObjectKind]map[types.NamespacedName]metav1.Object
	read    map[ObjectKind]bool
}

func newStore() *store {
	return &store{objects: map[ObjectKind]map[types.NamespacedName]metav1.Object{}, read: map[ObjectKind]bool{}}
}

// Set records an object of an ObjectKind. It is copied.
func (s *Snapshot) Set(object metav1.Object) { s.put(kindOf(object), copyOf(object)) }

func (s *Snapshot) put(kind ObjectKind, object metav1.Object) {
	of := s.storage
	if of.objects[kind] == nil {
		of.objects[kind] = map[types.NamespacedName]metav1.Object{}
	}
	of.objects[kind][keyOf(object)] = object
	if _, told := of.read[kind]; !told {
		of.read[kind] = true
	}
}

// Expect records an object that is yet to be made; one that is there already stays.
func (s *Snapshot) Expect(object metav1.Object) {
	if _, there := s.storage.objects[kindOf(object)][keyOf(object)]; there {
		return
	}
	if claim, ok := object.(*v1.PersistentVolumeClaim); ok {
		claim = claim.DeepCopy()
		(&StorageView{store: s.storage}).Complete(claim)
		object = claim
	}
	s.Set(object)
}

// Remove forgets such an object.
func (s *Snapshot) Remove(kind ObjectKind, key types.NamespacedName) {
	delete(s.storage.objects[kind], key)
}

// SetRead says whether all objects of such a kind were given. While they were not,
// a Pod that needs one of them may fit, and no more than that is known.
func (s *Snapshot) SetRead(kind ObjectKind, read bool) { s.storage.read[kind] = read }

// Read says whether what is not there of a kind does not exist.
func (s *store) Read(kind ObjectKind) bool { return s.read[kind] }

func kindOf(object metav1.Object) ObjectKind {
	return ObjectKind(reflect.TypeOf(object).Elem().Name())
}

func keyOf(object metav1.Object) types.NamespacedName {
	return types.NamespacedName{Namespace: object.GetNamespace(), Name: object.GetName()}
}

// copyOf is an object of one's own, with what the API server would fill in.
func copyOf(object metav1.Object) metav1.Object {
	of, _ := object.(runtime.Object)
	copied, _ := of.DeepCopyObject().(metav1.Object)
	switch o := copied.(type) {
	case *resourcev1.ResourceClaim:
		complete(o.Spec.Devices.Requests)
	case *resourcev1.ResourceClaimTemplate:
		complete(o.Spec.Spec.Devices.Requests)
	}
	return copied
}
