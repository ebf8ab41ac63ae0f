package cluster

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/go-logr/logr"
	v1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/dynamic-resource-allocation/cel"
	"k8s.io/dynamic-resource-allocation/structured"
)

// Allocate finds devices on a node and returns one result per claim. It returns no results if there
// are too few devices, and an error if a claim cannot be allocated at all.
type Allocate func(n *v1.Node, claims []*resourcev1.ResourceClaim) ([]resourcev1.AllocationResult, error)

// Allocator returns kube-scheduler's device allocator. If all is true, it treats allocated devices
// as free.
func (v *StorageView) Allocator(all bool) Allocate {
	ctx := logr.NewContext(context.Background(), logr.Discard())
	taken := structured.AllocatedState{AllocatedDevices: sets.New[structured.DeviceID](),
		AllocatedSharedDeviceIDs: sets.New[structured.SharedDeviceID](), AggregatedCapacity: structured.NewConsumedCapacityCollection()}
	for claim := range allObjects[*resourcev1.ResourceClaim](v) {
		if claim.Status.Allocation == nil || all {
			continue
		}
		for _, d := range claim.Status.Allocation.Devices.Results {
			markAllocated(&taken, d)
		}
	}
	published := sortedObjects(v, func(*resourcev1.ResourceSlice) bool { return true })
	for i := range published {
		published[i] = v.applyTaintRules(published[i])
	}
	allocator, err := structured.NewAllocator(ctx, defaultAllocatorFeatures(), taken, deviceClasses{v}, published, celCache())
	return func(n *v1.Node, claims []*resourcev1.ResourceClaim) ([]resourcev1.AllocationResult, error) {
		if err != nil {
			return nil, err
		}
		return allocator.Allocate(ctx, n, claims)
	}
}

// defaultAllocatorFeatures returns the allocator features that kube-scheduler enables by default.
// Source: AllocatorFeatures of its plugin dynamicresources, and its feature gates.
func defaultAllocatorFeatures() structured.Features {
	return structured.Features{AdminAccess: true, ConsumableCapacity: true, DeviceBindingAndStatus: true, DeviceTaints: true,
		FractionalCapacityRange: true, PartitionableDevices: true, PrioritizedList: true}
}

// celCache caches compiled device selectors.
var celCache = sync.OnceValue(func() *cel.Cache { return cel.NewCache(100, cel.Features{EnableConsumableCapacity: true}) })

// markAllocated records an allocated device. Admin access does not consume the device.
// Source: foreachAllocatedDevice of kube-scheduler's plugin dynamicresources.
func markAllocated(taken *structured.AllocatedState, d resourcev1.DeviceRequestAllocationResult) {
	id := structured.MakeDeviceID(d.Driver, d.Pool, d.Device)
	switch {
	case d.AdminAccess != nil && *d.AdminAccess:
	case d.ShareID == nil:
		taken.AllocatedDevices.Insert(id)
	default:
		taken.AllocatedSharedDeviceIDs.Insert(structured.MakeSharedDeviceID(id, d.ShareID))
		taken.AggregatedCapacity.Insert(structured.NewDeviceConsumedCapacity(id, d.ConsumedCapacity))
	}
}

// applyTaintRules returns the slice with taints from DeviceTaintRules added to its devices.
func (v *StorageView) applyTaintRules(slice *resourcev1.ResourceSlice) *resourcev1.ResourceSlice {
	is := func(wanted *string, name string) bool { return wanted == nil || *wanted == name }
	own := slice
	for rule := range allObjects[*resourcev1.DeviceTaintRule](v) {
		of := rule.Spec.DeviceSelector
		if of == nil || !is(of.Driver, slice.Spec.Driver) || !is(of.Pool, slice.Spec.Pool.Name) {
			continue
		}
		if own == slice {
			own = slice.DeepCopy()
		}
		for i := range own.Spec.Devices {
			if d := &own.Spec.Devices[i]; is(of.Device, d.Name) {
				d.Taints = append(d.Taints, rule.Spec.Taint)
			}
		}
	}
	return own
}

// deviceClasses implements the allocator's DeviceClass lister.
type deviceClasses struct{ *StorageView }

func (c deviceClasses) Get(name string) (*resourcev1.DeviceClass, error) {
	if class := getObject[*resourcev1.DeviceClass](c.StorageView, "", name); class != nil {
		return class, nil
	}
	return nil, errors.New("there is none")
}

func (c deviceClasses) List() ([]*resourcev1.DeviceClass, error) {
	return slices.Collect(allObjects[*resourcev1.DeviceClass](c.StorageView)), nil
}
