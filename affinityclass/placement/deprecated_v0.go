package placement

import (
	"errors"

	v1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// This file keeps deprecated parts of the placement API working for existing callers.

// Scores of the LeastLoaded profile.
//
// Deprecated: Read the terms of a [Candidate]'s score instead.
const (
	DeviceHintBonus         = 30
	PreferNoSchedulePenalty = 30
)

// Drained is a snapshot in which one node is being drained.
//
// Deprecated: Use [Overlay].
type Drained = Overlay

// Lodging lists the requests that one node rejects.
//
// Deprecated: Use [OnNode].
type Lodging = OnNode

// Count returns how many Pods an object in JSON runs at a time. It returns false for a
// DaemonSet, which runs one on each node. An object without a Pod template, such as a Pod, counts as one.
//
// Deprecated: Use [ReadWorkload] and Workload.Count.
func Count(object []byte) (int, bool, error) {
	workload, hasTemplate, err := ReadWorkload(object)
	if !hasTemplate { // also after an error
		return 1, true, err
	}
	count, fixed := workload.Count()
	return count, fixed, nil
}

// FromDaemonSet returns the request for a DaemonSet's Pod before it is bound to a node.
//
// Deprecated: Use [ReadWorkload] and Workload.AnyNode.
func FromDaemonSet(object []byte) (*Request, error) {
	workload, ok, err := ReadWorkload(object)
	if err != nil {
		return nil, err
	}
	if !ok || workload.Kind != "DaemonSet" {
		return nil, errors.New("the object is not a DaemonSet")
	}
	return workload.AnyNode()
}

// FromMachine returns the request for a Kairon Machine in JSON.
//
// Deprecated: Use [FromObject].
func FromMachine(object []byte) (*Request, error) {
	return podinfo.FromMachine(object)
}

// PriorityClass holds the fields of a PriorityClass that affect placement.
//
// Deprecated: Pass a scheduling/v1 PriorityClass to Snapshot.Set.
type PriorityClass struct {
	Name          string
	Value         int32
	GlobalDefault bool
}

// SetPriorityClass adds or replaces a PriorityClass.
//
// Deprecated: Use Snapshot.Set.
func (s *Snapshot) SetPriorityClass(class PriorityClass) {
	object := &schedulingv1.PriorityClass{Value: class.Value, GlobalDefault: class.GlobalDefault}
	object.Name = class.Name
	s.Set(object)
}

// SetQuota adds or replaces a ResourceQuota.
//
// Deprecated: Use Snapshot.Set.
func (s *Snapshot) SetQuota(object *v1.ResourceQuota) { s.Set(object) }

// SetDeviceClass adds or replaces a DeviceClass.
//
// Deprecated: Use Snapshot.Set.
func (s *Snapshot) SetDeviceClass(object *resourcev1.DeviceClass) { s.Set(object) }

// SetResourceClaim adds or replaces a ResourceClaim.
//
// Deprecated: Use Snapshot.Set.
func (s *Snapshot) SetResourceClaim(object *resourcev1.ResourceClaim) { s.Set(object) }

// SetResourceSlice adds or replaces a ResourceSlice.
//
// Deprecated: Use Snapshot.Set.
func (s *Snapshot) SetResourceSlice(object *resourcev1.ResourceSlice) { s.Set(object) }

// RemovePriorityClass removes a PriorityClass.
//
// Deprecated: Use Snapshot.Remove with [PriorityClasses].
func (s *Snapshot) RemovePriorityClass(name string) {
	s.Remove(PriorityClasses, types.NamespacedName{Name: name})
}

// RemoveQuota removes a ResourceQuota.
//
// Deprecated: Use Snapshot.Remove with [ResourceQuotas].
func (s *Snapshot) RemoveQuota(key types.NamespacedName) { s.Remove(ResourceQuotas, key) }

// RemoveMachineQuota removes a MachineQuota.
//
// Deprecated: Use Snapshot.Remove with [MachineQuotas].
func (s *Snapshot) RemoveMachineQuota(key types.NamespacedName) { s.Remove(MachineQuotas, key) }

// RemoveDeviceClass removes a DeviceClass.
//
// Deprecated: Use Snapshot.Remove with [DeviceClasses].
func (s *Snapshot) RemoveDeviceClass(name string) {
	s.Remove(DeviceClasses, types.NamespacedName{Name: name})
}

// RemoveResourceClaim removes a ResourceClaim.
//
// Deprecated: Use Snapshot.Remove with [ResourceClaims].
func (s *Snapshot) RemoveResourceClaim(key types.NamespacedName) { s.Remove(ResourceClaims, key) }

// RemoveResourceSlice removes a ResourceSlice.
//
// Deprecated: Use Snapshot.Remove with [ResourceSlices].
func (s *Snapshot) RemoveResourceSlice(name string) {
	s.Remove(ResourceSlices, types.NamespacedName{Name: name})
}
