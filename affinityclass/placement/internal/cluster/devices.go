package cluster

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/go-logr/logr"
	v1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/dynamic-resource-allocation/cel"
	"k8s.io/dynamic-resource-allocation/structured"
)

// This file looks up the claims and devices of Dynamic Resource Allocation, and sets up kube-scheduler's
// device allocator. The objects come from a StorageView, which is immutable: a change returns a new view.

// DeviceClaim returns the ResourceClaim, or nil if it does not exist.
func (v *StorageView) DeviceClaim(key types.NamespacedName) *resourcev1.ResourceClaim {
	return getObject[*resourcev1.ResourceClaim](v, ResourceClaims, key.Namespace, key.Name)
}

// Templated returns the claim that would be created from a ResourceClaimTemplate, or nil if the
// template does not exist. key names the new claim, and template is in the same namespace.
func (v *StorageView) Templated(key types.NamespacedName, template string) *resourcev1.ResourceClaim {
	found := getObject[*resourcev1.ResourceClaimTemplate](v, ResourceClaimTemplates, key.Namespace, template)
	if found == nil {
		return nil
	}
	return &resourcev1.ResourceClaim{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}, Spec: found.Spec.Spec}
}

// defaultDeviceRequests applies the API server's default of exactly one device per request.
// Source: SetDefaults_ExactDeviceRequest of k8s.io/kubernetes/pkg/apis/resource/v1, v1.37.2.
func defaultDeviceRequests(requests []resourcev1.DeviceRequest) {
	setDefaults := func(mode *resourcev1.DeviceAllocationMode, count *int64) {
		if *mode == "" {
			*mode = resourcev1.DeviceAllocationModeExactCount
		}
		if *mode == resourcev1.DeviceAllocationModeExactCount {
			*count = max(*count, 1)
		}
	}

	for i := range requests {
		if r := requests[i].Exactly; r != nil {
			setDefaults(&r.AllocationMode, &r.Count)
		}
		for j := range requests[i].FirstAvailable {
			r := &requests[i].FirstAvailable[j]
			setDefaults(&r.AllocationMode, &r.Count)
		}
	}
}

// WithDevices returns a view in which the claim has the given allocation. Nil deallocates the
// claim.
func (v *StorageView) WithDevices(claim *resourcev1.ResourceClaim, devices *resourcev1.AllocationResult) *StorageView {
	claim = claim.DeepCopy()
	claim.Status.Allocation = devices
	return v.with(claim)
}

// Left returns a view in which claims reserved only for the given Pods are deallocated.
// Call it when those Pods have left their nodes, to free their devices.
func (v *StorageView) Left(pods []types.NamespacedName) *StorageView {
	next := v
	for claim := range allObjects[*resourcev1.ResourceClaim](v) {
		stays := func(r resourcev1.ResourceClaimConsumerReference) bool {
			return r.Resource != "pods" || !slices.Contains(pods, types.NamespacedName{Namespace: claim.Namespace, Name: r.Name})
		}
		consumers := claim.Status.ReservedFor
		allConsumersLeft := len(consumers) > 0 && !slices.ContainsFunc(consumers, stays)
		if allConsumersLeft {
			next = next.WithDevices(claim, nil)
		}
	}
	return next
}

// PoolOwner returns the node that owns a device pool, or "" unless exactly one node does.
func (v *StorageView) PoolOwner(driver, pool string) string {
	owner, known := "", false
	for slice := range allObjects[*resourcev1.ResourceSlice](v) {
		if slice.Spec.Driver != driver || slice.Spec.Pool.Name != pool {
			continue
		}

		if slice.Spec.NodeName == nil {
			return "" // the slice is not local to one node
		}
		if known && owner != *slice.Spec.NodeName {
			return ""
		}
		owner, known = *slice.Spec.NodeName, true
	}
	return owner
}

// DeviceResource reports whether a DeviceClass provides the extended resource.
// Source: shouldDelegateResourceToDRA of kube-scheduler's plugin noderesources, v1.37.2.
func (v *StorageView) DeviceResource(name string) bool {
	for class := range allObjects[*resourcev1.DeviceClass](v) {
		hasExplicitName := class.Spec.ExtendedResourceName != nil && *class.Spec.ExtendedResourceName == name
		if hasExplicitName || name == resourcev1.ResourceDeviceClassPrefix+class.Name {
			return true
		}
	}
	return false
}

// Allocate finds devices on a node and returns one result per claim. It returns no results if there
// are too few devices, and an error if a claim cannot be allocated at all.
type Allocate func(n *v1.Node, claims []*resourcev1.ResourceClaim) ([]resourcev1.AllocationResult, error)

// Allocator returns kube-scheduler's device allocator. If allFree is true, it treats allocated devices
// as free.
func (v *StorageView) Allocator(allFree bool) Allocate {
	taken := structured.AllocatedState{
		AllocatedDevices:         sets.New[structured.DeviceID](),
		AllocatedSharedDeviceIDs: sets.New[structured.SharedDeviceID](),
		AggregatedCapacity:       structured.NewConsumedCapacityCollection(),
	}
	for claim := range allObjects[*resourcev1.ResourceClaim](v) {
		if claim.Status.Allocation == nil || allFree {
			continue
		}
		for _, d := range claim.Status.Allocation.Devices.Results {
			markAllocated(&taken, d)
		}
	}

	everySlice := func(*resourcev1.ResourceSlice) bool { return true }
	published := sortedObjects(v, everySlice)
	for i := range published {
		published[i] = v.applyTaintRules(published[i])
	}

	ctx := logr.NewContext(context.Background(), logr.Discard())
	allocator, setupErr := structured.NewAllocator(ctx, defaultAllocatorFeatures(), taken, deviceClasses{v}, published, celCache())
	return func(n *v1.Node, claims []*resourcev1.ResourceClaim) ([]resourcev1.AllocationResult, error) {
		if setupErr != nil {
			return nil, setupErr
		}
		return allocator.Allocate(ctx, n, claims)
	}
}

// defaultAllocatorFeatures returns the allocator features that kube-scheduler enables by default.
// Source: AllocatorFeatures of its plugin dynamicresources, and its feature gates, v1.37.2.
func defaultAllocatorFeatures() structured.Features {
	return structured.Features{AdminAccess: true, ConsumableCapacity: true, DeviceBindingAndStatus: true, DeviceTaints: true,
		FractionalCapacityRange: true, PartitionableDevices: true, PrioritizedList: true}
}

// celCache caches compiled device selectors.
var celCache = sync.OnceValue(func() *cel.Cache { return cel.NewCache(100, cel.Features{EnableConsumableCapacity: true}) })

// markAllocated records an allocated device. Admin access does not consume the device.
// Source: foreachAllocatedDevice of kube-scheduler's plugin dynamicresources, v1.37.2.
func markAllocated(taken *structured.AllocatedState, d resourcev1.DeviceRequestAllocationResult) {
	id := structured.MakeDeviceID(d.Driver, d.Pool, d.Device)
	switch {
	case d.AdminAccess != nil && *d.AdminAccess: // the device stays free
	case d.ShareID == nil: // the claim has the whole device
		taken.AllocatedDevices.Insert(id)
	default: // the claim has a share of the device's capacity
		taken.AllocatedSharedDeviceIDs.Insert(structured.MakeSharedDeviceID(id, d.ShareID))
		taken.AggregatedCapacity.Insert(structured.NewDeviceConsumedCapacity(id, d.ConsumedCapacity))
	}
}

// applyTaintRules returns the slice with taints from DeviceTaintRules added to its devices.
func (v *StorageView) applyTaintRules(slice *resourcev1.ResourceSlice) *resourcev1.ResourceSlice {
	matches := func(wanted *string, name string) bool { return wanted == nil || *wanted == name }

	tainted := slice // copied when the first rule applies
	for rule := range allObjects[*resourcev1.DeviceTaintRule](v) {
		selector := rule.Spec.DeviceSelector
		if selector == nil || !matches(selector.Driver, slice.Spec.Driver) || !matches(selector.Pool, slice.Spec.Pool.Name) {
			continue
		}

		if tainted == slice {
			tainted = slice.DeepCopy()
		}
		for i := range tainted.Spec.Devices {
			device := &tainted.Spec.Devices[i]
			if matches(selector.Device, device.Name) {
				device.Taints = append(device.Taints, rule.Spec.Taint)
			}
		}
	}
	return tainted
}

// deviceClasses implements the allocator's DeviceClass lister.
type deviceClasses struct{ *StorageView }

func (c deviceClasses) Get(name string) (*resourcev1.DeviceClass, error) {
	if class := getObject[*resourcev1.DeviceClass](c.StorageView, DeviceClasses, "", name); class != nil {
		return class, nil
	}
	return nil, errors.New("not found")
}

func (c deviceClasses) List() ([]*resourcev1.DeviceClass, error) {
	return slices.Collect(allObjects[*resourcev1.DeviceClass](c.StorageView)), nil
}
