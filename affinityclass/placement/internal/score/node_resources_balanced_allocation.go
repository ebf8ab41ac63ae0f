package score

import (
	"math"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
)

// nodeResourcesBalancedAllocation prefers nodes whose resource usage becomes more balanced with the
// Pod. It skips a Pod that requests none of the configured resources.
// Source: balancedResourceScorer of kube-scheduler's plugin noderesources, v1.37.2.
type nodeResourcesBalancedAllocation struct {
	*cluster.Cycle
	resources []scoredResource
}

func (s *nodeResourcesBalancedAllocation) PreScore(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	requests := map[string]int64{}
	for _, r := range c.Pod.Requests {
		requests[r.Name] = r.Amount
	}
	s.Cycle = c
	s.resources = scoredResources(c.Profile.Balanced, requests)

	for _, r := range c.Profile.Balanced {
		if requests[r.Name] != 0 {
			return true
		}
	}
	return false
}

func (s *nodeResourcesBalancedAllocation) Score(n *cluster.NodeInfo) int64 {
	others := s.Others(n) // the load on the node without this Pod

	// The used fraction of each resource, with and without the Pod. Both slices stay on the stack for most profiles.
	with := make([]float64, 0, 4)
	without := make([]float64, 0, 4)
	for i := range s.resources {
		r := &s.resources[i]
		if capacity := float64(n.Allocatable.Of(r.Resource)); capacity != 0 {
			used := others.Of(r.Resource)
			with = append(with, min(float64(used+r.request)/capacity, 1))
			without = append(without, min(float64(used)/capacity, 1))
		}
	}

	// A balance score is from 50 to 100, so improvement is from -50 to 50.
	// No change scores 75, the best possible one 100, and the worst 50.
	improvement := balanceScore(with) - balanceScore(without)
	return MaxNodeScore/2 + (MaxNodeScore/2+improvement)/2
}

// balanceScore returns MaxNodeScore for equal usage fractions, reduced in proportion to their
// standard deviation.
func balanceScore(shares []float64) int64 {
	deviation := 0.0
	switch len(shares) {
	case 0, 1: // nothing to balance
	case 2: // equivalent to the general case, but rounds as kube-scheduler does
		deviation = math.Abs((shares[0] - shares[1]) / 2)
	default:
		mean := 0.0
		for _, share := range shares {
			mean += share
		}
		mean /= float64(len(shares))

		squares := 0.0
		for _, share := range shares {
			squares += (share - mean) * (share - mean)
		}
		deviation = math.Sqrt(squares / float64(len(shares)))
	}
	return int64((1 - deviation) * MaxNodeScore)
}
