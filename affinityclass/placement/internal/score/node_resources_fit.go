package score

import (
	"math"
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// nodeResourcesFit scores a node's utilization with the Pod added, using the profile's strategy.
// Source: leastResourceScorer, mostResourceScorer and requestedToCapacityRatioScorer of kube-scheduler's
// plugin noderesources, v1.37.2.
type nodeResourcesFit struct {
	*cluster.Cycle
	resources []scoredResource
	shape     []cluster.ShapePoint // set only for RequestedToCapacityRatio
	least     bool                 // LeastAllocated: score the free share instead of the used share
}

func (s *nodeResourcesFit) PreScore(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	s.Cycle = c
	s.shape = c.Profile.Strategy.Shape
	s.least = !s.usesShape() && c.Profile.Strategy.Type != "MostAllocated"
	s.resources = scoredResources(c.Profile.Strategy.Resources, s.containerRequests())
	return true
}

// usesShape reports whether the strategy is RequestedToCapacityRatio, which maps utilization to a score
// with a configured curve.
func (s *nodeResourcesFit) usesShape() bool { return s.shape != nil }

// Score returns the weighted average of the scores of the resources.
func (s *nodeResourcesFit) Score(n *cluster.NodeInfo) int64 {
	others := s.Others(n) // the requests of the other Pods on the node

	var sum, weights int64
	for i := range s.resources {
		r := &s.resources[i]
		capacity := n.Allocatable.Of(r.Resource)
		if capacity == 0 {
			continue
		}

		requested := r.request
		isCPUOrMemory := r.Number < len(others.NonZero) // cpu and memory have the numbers 0 and 1
		if isCPUOrMemory {                              // NonZero counts a container without a request as a small default
			requested += others.NonZero[r.Number]
		} else {
			requested += others.Of(r.Resource)
		}

		part := min(requested, capacity) // default requests can add up to more than the capacity
		if s.least {
			part = capacity - part
		}
		score := quotient(part*MaxNodeScore, capacity)
		if s.usesShape() {
			score = interpolateShape(s.shape, score)
		}

		if score > 0 || !s.usesShape() { // RequestedToCapacityRatio leaves out a resource that scores 0
			sum += score * r.weight
			weights += r.weight
		}
	}

	switch {
	case weights == 0:
		return 0
	case s.usesShape():
		return int64(math.Round(float64(sum) / float64(weights)))
	default:
		return quotient(sum, weights)
	}
}

// containerRequests returns the containers' requests. It computes resources other than cpu and
// memory only if the strategy uses one.
func (s *nodeResourcesFit) containerRequests() map[string]int64 {
	isOther := func(r cluster.WeightedResource) bool {
		return r.Name != string(v1.ResourceCPU) && r.Name != string(v1.ResourceMemory)
	}
	requests := map[string]int64{}
	if slices.ContainsFunc(s.Profile.Strategy.Resources, isOther) {
		requests = podinfo.OtherRequests(s.Pod.Pod)
	}

	nonZero := podinfo.ContainerRequests(s.Pod.Pod)
	requests[string(v1.ResourceCPU)] = nonZero[0]
	requests[string(v1.ResourceMemory)] = nonZero[1]
	return requests
}

// quotient returns a / b. Below 2^52, floating-point division gives the same integer part and is
// several times faster on many CPUs.
func quotient(a, b int64) int64 {
	// One of the numbers is negative, or is at least 2^52.
	if (a|b)>>52 != 0 {
		return a / b
	}
	return int64(float64(a) / float64(b))
}

// interpolateShape returns the score for a utilization in percent, interpolating linearly between
// the shape's points.
// Source: BuildBrokenLinearFunction of kube-scheduler's package helper, v1.37.2.
func interpolateShape(shape []cluster.ShapePoint, utilization int64) int64 {
	const scale = 10 // converts a shape score (0 to 10) to a node score
	for i, point := range shape {
		if utilization > point.Utilization {
			continue
		}
		if i == 0 {
			return point.Score * scale
		}

		previous := shape[i-1]
		rise := (point.Score - previous.Score) * scale
		return previous.Score*scale + rise*(utilization-previous.Utilization)/(point.Utilization-previous.Utilization)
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
// Source: calculateNodeAllocatableRequest of kube-scheduler's plugin noderesources, v1.37.2.
func scoredResources(names []cluster.WeightedResource, requests map[string]int64) []scoredResource {
	var found []scoredResource
	for _, r := range names {
		resource := podinfo.ResourceOf(r.Name)
		onEveryNode := resource.Number < podinfo.FixedResources // cpu, memory or ephemeral storage
		if onEveryNode || requests[r.Name] != 0 {
			found = append(found, scoredResource{resource, requests[r.Name], r.Weight})
		}
	}
	return found
}
