package score

import (
	"math"
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// nodeResourcesFit scores how much of a node would be allocated with the Pod, by the
// strategy of the profile.
type nodeResourcesFit struct {
	*cluster.Cycle
	resources []resource
	shape     []cluster.ShapePoint // of RequestedToCapacityRatio; nil of the others
	least     bool                 // LeastAllocated: what is left scores, not what is taken
}

func (s *nodeResourcesFit) PreScore(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	s.Cycle, s.shape = c, c.Profile.Strategy.Shape
	s.least = s.shape == nil && c.Profile.Strategy.Type != "MostAllocated"
	s.resources = resourcesOf(c.Profile.Strategy.Resources, s.requests())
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
		part := min(requested, capacity) // of which Pods that ask for nothing may count for more
		if s.least {
			part = capacity - part
		}
		score := quotient(part*MaxNodeScore, capacity)
		if s.shape != nil {
			score = onShape(s.shape, score)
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

// requests is what the containers ask for. Of other resources than cpu and memory it is read
// where the strategy has one.
func (s *nodeResourcesFit) requests() map[string]int64 {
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

// quotient is a / b. Of numbers this small that of floats has the same whole part, and many
// processors find it several times as fast: BenchmarkPreview carries it.
func quotient(a, b int64) int64 {
	if (a|b)>>52 != 0 {
		return a / b
	}
	return int64(float64(a) / float64(b))
}

// onShape is the score at a utilisation in percent, on the straight line between two points.
func onShape(shape []cluster.ShapePoint, at int64) int64 {
	const scale = 10 // from a shape's score to a node's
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

// resource is one by which a plugin scores.
type resource struct {
	podinfo.Resource
	request int64 // of the Pod
	weight  int64
}

// resourcesOf are those that count. One that has a domain, huge
// pages and attachable volumes count where the Pod asks for them alone.
// Source: calculateNodeAllocatableRequest of kube-scheduler's plugin noderesources.
func resourcesOf(names []cluster.WeightedResource, requests map[string]int64) []resource {
	var found []resource
	for _, r := range names {
		of := podinfo.ResourceOf(r.Name)
		if of.Number < podinfo.FixedResources || requests[r.Name] != 0 {
			found = append(found, resource{of, requests[r.Name], r.Weight})
		}
	}
	return found
}
