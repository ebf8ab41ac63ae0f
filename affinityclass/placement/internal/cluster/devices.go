package cluster

import (
	"slices"

	resourcev1 "k8s.io/api/resource/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// DeviceClaim returns the ResourceClaim, or nil if it does not exist.
func (v *StorageView) DeviceClaim(key types.NamespacedName) *resourcev1.ResourceClaim {
	return getObject[*resourcev1.ResourceClaim](v, key.Namespace, key.Name)
}

// Templated returns the claim that would be created from a ResourceClaimTemplate, or nil if the
// template does not exist.
func (v *StorageView) Templated(key types.NamespacedName, template string) *resourcev1.ResourceClaim {
	of := getObject[*resourcev1.ResourceClaimTemplate](v, key.Namespace, template)
	if of == nil {
		return nil
	}
	return &resourcev1.ResourceClaim{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}, Spec: of.Spec.Spec}
}

// defaultDeviceRequests applies the API server's default of exactly one device per request.
func defaultDeviceRequests(requests []resourcev1.DeviceRequest) {
	one := func(mode *resourcev1.DeviceAllocationMode, count *int64) {
		if *mode == "" {
			*mode = resourcev1.DeviceAllocationModeExactCount
		}
		if *mode == resourcev1.DeviceAllocationModeExactCount {
			*count = max(*count, 1)
		}
	}
	for i := range requests {
		if r := requests[i].Exactly; r != nil {
			one(&r.AllocationMode, &r.Count)
		}
		for j := range requests[i].FirstAvailable {
			r := &requests[i].FirstAvailable[j]
			one(&r.AllocationMode, &r.Count)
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
func (v *StorageView) Left(pods []types.NamespacedName) *StorageView {
	next := v
	for claim := range allObjects[*resourcev1.ResourceClaim](v) {
		stays := func(r resourcev1.ResourceClaimConsumerReference) bool {
			return r.Resource != "pods" || !slices.Contains(pods, types.NamespacedName{Namespace: claim.Namespace, Name: r.Name})
		}
		if len(claim.Status.ReservedFor) > 0 && !slices.ContainsFunc(claim.Status.ReservedFor, stays) {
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
		if slice.Spec.NodeName == nil || known && owner != *slice.Spec.NodeName {
			return ""
		}
		owner, known = *slice.Spec.NodeName, true
	}
	return owner
}

// DeviceResource reports whether a DeviceClass provides the extended resource.
// Source: shouldDelegateResourceToDRA of kube-scheduler's plugin noderesources.
func (v *StorageView) DeviceResource(name string) bool {
	for class := range allObjects[*resourcev1.DeviceClass](v) {
		if of := class.Spec.ExtendedResourceName; of != nil && *of == name || name == resourcev1.ResourceDeviceClassPrefix+class.Name {
			return true
		}
	}
	return false
}
