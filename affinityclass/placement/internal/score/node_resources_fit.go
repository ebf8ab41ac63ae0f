package score

import (
	"math"
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// nodeResourcesFit scores a node's utilization with the Pod added, using the profile's strategy.
type nodeResourcesFit struct {
	*cluster.Cycle
	resources []scoredResource
	shape     []cluster.ShapePoint // set only for RequestedToCapacityRatio
	least     bool                 // LeastAllocated: score the free share instead of the used share
}

func (s *nodeResourcesFit) PreScore(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	s.Cycle, s.shape = c, c.Profile.Strategy.Shape
	s.least = s.shape == nil && c.Profile.Strategy.Type != "MostAllocated"
	s.resources = scoredResources(c.Profile.Strategy.Resources, s.containerRequests())
	return true
}

func (s *nodeResourcesFit) Score(n *cluster.NodeInfo) int64 {
	others := s.Others(n)
	sum, weights := int64(0), int64(0)
	for i := range s.resources {
		r := &s.resources[i]
		capacity := n.Allocatable.Of(r.Resource)
		if capacity == 0 {
			continue
		}
		requested := r.request
		if r.Number < len(others.NonZero) {
			requested += others.NonZero[r.Number]
		} else {
			requested += others.Of(r.Resource)
		}
		part := min(requested, capacity) // default requests can add up to more than the capacity
		if s.least {
			part = capacity - part
		}
		score := quotient(part*MaxNodeScore, capacity)
		if s.shape != nil {
			score = interpolateShape(s.shape, score)
		}
		if score > 0 || s.shape == nil {
			sum, weights = sum+score*r.weight, weights+r.weight
		}
	}
	switch {
	case weights == 0:
		return 0
	case s.shape != nil:
		return int64(math.Round(float64(sum) / float64(weights)))
	default:
		return quotient(sum, weights)
	}
}

// containerRequests returns the containers' requests. It computes resources other than cpu and
// memory only if the strategy uses one.
func (s *nodeResourcesFit) containerRequests() map[string]int64 {
	all := map[string]int64{}
	if slices.ContainsFunc(s.Profile.Strategy.Resources, func(r cluster.WeightedResource) bool {
		return r.Name != string(v1.ResourceCPU) && r.Name != string(v1.ResourceMemory)
	}) {
		all = podinfo.OtherRequests(s.Pod.Pod)
	}
	counted := podinfo.ContainerRequests(s.Pod.Pod)
	all[string(v1.ResourceCPU)], all[string(v1.ResourceMemory)] = counted[0], counted[1]
	return all
}

// quotient returns a / b. Below 2^52, floating-point division gives the same integer part and is
// several times faster on many CPUs.
func quotient(a, b int64) int64 {
	if (a|b)>>52 != 0 {
		return a / b
	}
	return int64(float64(a) / float64(b))
}

// interpolateShape returns the score for a utilization in percent, interpolating linearly between
// the shape's points.
func interpolateShape(shape []cluster.ShapePoint, at int64) int64 {
	const scale = 10 // converts a shape score (0 to 10) to a node score
	for i, point := range shape {
		switch {
		case at > point.Utilization:
		case i == 0:
			return point.Score * scale
		default:
			before := shape[i-1]
			return before.Score*scale + (point.Score-before.Score)*scale*(at-before.Utilization)/(point.Utilization-before.Utilization)
		}
	}
	return shape[len(shape)-1].Score * scale
}

// scoredResource is a resource that a plugin scores.
type scoredResource struct {
	podinfo.Resource
	request int64 // the Pod's request
	weight  int64
}

// scoredResources returns the configured resources that apply to the Pod. Extended resources, huge
// pages and attachable volumes apply only if the Pod requests them.
// Source: calculateNodeAllocatableRequest of kube-scheduler's plugin noderesources.
func scoredResources(names []cluster.WeightedResource, requests map[string]int64) []scoredResource {
	var found []scoredResource
	for _, r := range names {
		of := podinfo.ResourceOf(r.Name)
		if of.Number < podinfo.FixedResources || requests[r.Name] != 0 {
			found = append(found, scoredResource{of, requests[r.Name], r.Weight})
		}
	}
	return found
}
