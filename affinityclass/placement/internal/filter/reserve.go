package filter

import (
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// Reserve binds the Pod's pending volume and device claims on the given node, so that later
// requests see them as taken.
// Source: VolumeBinding.Reserve and DynamicResources.Reserve of kube-scheduler's plugins, v1.37.2.
func Reserve(o *cluster.Overlay, r *podinfo.PodInfo, node *cluster.NodeInfo) {
	if r.Kind == podinfo.Machine || len(r.Volumes)+len(r.Claims) == 0 {
		return
	}
	c := o.NewCycle(r, "")

	volumes := &volumeBinding{}
	if volumes.PreFilter(c, nil) {
		bindings, _ := volumes.findBindings(node)
		for _, b := range bindings {
			if b.Volume == nil {
				b.Volume = o.Storage.Provisioned(b.Claim, node.Node)
			}
			o.Storage = o.Storage.With(b.Claim, b.Volume)
		}
	}

	devices := &dynamicResources{}
	if devices.PreFilter(c, nil) && devices.allocate != nil {
		allocations, _ := devices.allocate(node.Node, devices.waiting)
		for i := range allocations {
			o.Storage = o.Storage.WithDevices(devices.waiting[i], &allocations[i])
		}
	}
}
