package score

import (
	"math"
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// podTopologySpread prefers domains with few Pods that match the ScheduleAnyway constraints. A
// constraint with more domains has more weight.
type podTopologySpread struct {
	constraints []*spreadState
	keys        []*cluster.Topology // nodes that lack any of these keys are ignored
}

// spreadState is the state of one constraint.
type spreadState struct {
	*podinfo.SpreadConstraint
	topology *cluster.Topology
	counts   []int64 // by domain; by node slot for kubernetes.io/hostname
	weight   float64
}

func (s *podTopologySpread) PreScore(c *cluster.Cycle, left []*cluster.NodeInfo) bool {
	for _, constraint := range c.Constraints(false) {
		k := &spreadState{SpreadConstraint: constraint, topology: c.Topology(constraint.Key)}
		s.constraints = append(s.constraints, k)
		if len(c.Pod.Spread) > 0 || !c.Profile.SystemDefaults {
			s.keys = append(s.keys, k.topology)
		}
	}
	for _, k := range s.constraints {
		if c.Exhausted() {
			return false
		}
		if k.Key == v1.LabelHostname { // count every Pod on the host, regardless of node inclusion policies
			k.counts = make([]int64, len(c.Slots))
			c.EachSpread(k.SpreadConstraint, func(p *cluster.Placed) { k.counts[p.Node.Slot]++ })
		} else {
			k.counts = c.CountMatching(k.SpreadConstraint, c.Eligible(k.SpreadConstraint, s.keys)).In
		}
		k.weight = math.Log(float64(k.countDomains(left, s.keys) + 2))
	}
	return len(s.constraints) > 0
}

// countDomains returns the number of domains among the remaining nodes. Nodes without the key form
// one domain. For the hostname key, each node is a domain.
func (k *spreadState) countDomains(left []*cluster.NodeInfo, keys []*cluster.Topology) int {
	many, seen := 0, make([]bool, len(k.topology.Values)+1)
	for _, n := range left {
		if cluster.LacksAnyKey(n, keys) {
			continue
		}
		domain := &seen[k.topology.At(n)+1]
		if k.Key == v1.LabelHostname || !*domain {
			many++
		}
		*domain = true
	}
	return many
}

func (s *podTopologySpread) Score(n *cluster.NodeInfo) int64 {
	if cluster.LacksAnyKey(n, s.keys) {
		return Ignored
	}
	sum := 0.0
	for _, k := range s.constraints {
		domain := k.topology.At(n)
		if domain == cluster.NoDomain {
			continue
		}
		if k.Key == v1.LabelHostname {
			domain = n.Slot
		}
		sum += float64(k.counts[domain])*k.weight + float64(k.MaxSkew-1)
	}
	return int64(math.Round(sum))
}

func (*podTopologySpread) NormalizeScore(scores []int64) {
	least, most := slices.Min(scores), slices.Max(scores)
	for i, score := range scores {
		scores[i] = MaxNodeScore
		if most > 0 {
			scores[i] = MaxNodeScore * (most + least - score) / most
		}
	}
}
