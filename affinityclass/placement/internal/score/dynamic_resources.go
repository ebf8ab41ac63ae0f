package score

import (
	"slices"

	resourcev1 "k8s.io/api/resource/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
)

// dynamicResources prefers nodes that can satisfy earlier entries of a claim's firstAvailable list.
// Source: computeScore of kube-scheduler's plugin dynamicresources, v1.37.2.
type dynamicResources struct{ *cluster.Cycle }

func (s *dynamicResources) PreScore(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	s.Cycle = c
	return len(c.Allocations) > 0 && slices.ContainsFunc(c.DeviceClaims, func(claim *resourcev1.ResourceClaim) bool {
		return slices.ContainsFunc(claim.Spec.Devices.Requests, func(r resourcev1.DeviceRequest) bool { return len(r.FirstAvailable) > 0 })
	})
}

// Score adds points for each request that lists alternatives. The first alternative earns the most, and
// each later one a point less. The node's allocations are parallel to DeviceClaims.
func (s *dynamicResources) Score(n *cluster.NodeInfo) int64 {
	sum := int64(0)
	for i, devices := range s.Allocations[n] {
		for _, request := range s.DeviceClaims[i].Spec.Devices.Requests {
			for position, choice := range request.FirstAvailable {
				isChosen := func(d resourcev1.DeviceRequestAllocationResult) bool {
					return d.Request == request.Name+"/"+choice.Name
				}
				if slices.ContainsFunc(devices.Devices.Results, isChosen) {
					sum += int64(resourcev1.FirstAvailableDeviceRequestMaxSize - position)
				}
			}
		}
	}
	return sum
}

func (*dynamicResources) NormalizeScore(scores []int64) { normalize(scores) }
