package filter

import (
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// Reserve binds the Pod's pending volume and device claims on the given node, so that later
// requests see them as taken.
func Reserve(o *cluster.Overlay, r *podinfo.PodInfo, on *cluster.NodeInfo) {
	if r.Kind == podinfo.Machine || len(r.Volumes)+len(r.Claims) == 0 {
		return
	}
	c := o.NewCycle(r, "")
	if f := (&volumeBinding{}); f.PreFilter(c, nil) {
		found, _ := f.findBindings(on)
		for _, b := range found {
			if b.Volume == nil {
				b.Volume = o.Storage.Provisioned(b.Claim, on.Node)
			}
			o.Storage = o.Storage.With(b.Claim, b.Volume)
		}
	}
	if f := (&dynamicResources{}); f.PreFilter(c, nil) && f.allocate != nil {
		found, _ := f.allocate(on.Node, f.waiting)
		for i := range found {
			o.Storage = o.Storage.WithDevices(f.waiting[i], &found[i])
		}
	}
}
