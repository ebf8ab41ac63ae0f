package filter

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// MayReserve reports whether Reserve may bind a claim of the Pod, on any node.
func MayReserve(c *cluster.Cycle) bool {
	return len(c.Pod.Claims) > 0 || slices.ContainsFunc(c.Pod.Volumes, func(v podinfo.Volume) bool {
		if v.Disk != nil {
			return false
		}
		claim := c.Claim(&v)
		return v.Ephemeral || claim != nil && !isBound(claim)
	})
}

// Reserve binds the Pod's pending volume and device claims on the given node, so that later
// Pods see them as taken. It records the bindings by replacing o.Storage. The node is not checked, so a claim
// that cannot be satisfied there stays pending.
// Source: VolumeBinding.Reserve and DynamicResources.Reserve of kube-scheduler's plugins, v1.37.2.
func Reserve(o *cluster.Overlay, r *podinfo.PodInfo, node *cluster.NodeInfo) {
	if r.Kind == podinfo.Machine || len(r.Volumes)+len(r.Claims) == 0 {
		return
	}
	c := o.NewCycle(r, "")

	volumes := &volumeBinding{}
	if !HasOnlyBoundClaims(c) && volumes.PreFilter(c, nil) {
		bindings, _ := volumes.findBindings(node)
		for _, b := range bindings {
			needsProvisioning := b.Volume == nil
			if needsProvisioning {
				b.Volume = o.Storage.Provisioned(b.Claim, node.Node)
			}
			o.Storage = o.Storage.With(b.Claim, b.Volume)
		}
	}

	// PreFilter sets allocate only if some claim is unallocated and the objects that describe devices were loaded.
	devices := &dynamicResources{}
	if devices.PreFilter(c, nil) && devices.allocate != nil {
		allocations, _ := devices.allocate(node.Node, devices.waiting)
		for i := range allocations {
			o.Storage = o.Storage.WithDevices(devices.waiting[i], &allocations[i])
		}
	}
}
