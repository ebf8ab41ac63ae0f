package score

import "github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"

// This file scores nodes as the scheduler of Kairon, a virtual machine manager, does. It prefers
// the least loaded node. A neighbour is another Machine (a virtual machine) or Pod that is already placed.
//
// A PreScore method returns false if its plugin has nothing to score. It also does so if c.Exhausted() is true,
// which means that the preview has exceeded its work limit.

// leastLoadedPlugins returns Kairon's score plugins. Each has weight 1 because its score is already
// weighted.
func leastLoadedPlugins() []weightedPlugin {
	return []weightedPlugin{
		{"load", &load{}, 1},
		{"preferredAffinity", &softTerms{sign: 1}, 1},
		{"preferredAntiAffinity", &softTerms{sign: -1}, 1},
		{"topologySpread", &matchingPods{}, 1},
		{"taints", &softTaints{}, 1},
		{"deviceHint", &deviceHint{}, 1},
		{"nodeAffinity", &softNodeAffinity{}, 1},
	}
}

const (
	// preferNoSchedulePenalty is subtracted once from a node that has any untolerated
	// PreferNoSchedule taint.
	preferNoSchedulePenalty = 30
	// deviceHintBonus is added to a node that owns devices already allocated to the request's
	// claims.
	deviceHintBonus = 30
)

// load prefers nodes with few neighbours.
type load struct{ *cluster.Cycle }

func (s *load) PreScore(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	s.Cycle = c
	return true
}

func (s *load) Score(n *cluster.NodeInfo) int64 { return -s.Neighbouring(n) }

// softTerms adds the weight of each preferred term of one sign that matches a neighbour in the
// node's domain.
type softTerms struct {
	sign    int64 // 1 for affinity terms, and -1 for anti-affinity terms, whose weights are negative
	weights []int64
	domains []*cluster.Domains // parallel to weights
}

func (s *softTerms) PreScore(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	for _, t := range c.Pod.Preferred {
		isAntiAffinity := t.Weight < 0
		wantsAntiAffinity := s.sign < 0
		if isAntiAffinity != wantsAntiAffinity {
			continue
		}
		if c.Exhausted() {
			return false
		}

		// Record the domains that have a matching Pod.
		d := c.Domains(t.TopologyKey)
		c.EachMatching(t, d.Note)
		s.weights = append(s.weights, t.Weight)
		s.domains = append(s.domains, d)
	}
	return len(s.domains) > 0
}

func (s *softTerms) Score(n *cluster.NodeInfo) int64 {
	total := int64(0)
	for i, d := range s.domains {
		domainHasMatch := d.In(n) != nil
		if domainHasMatch {
			total += s.weights[i]
		}
	}
	return total
}

// matchingPods subtracts the number of matching Pods in the node's domain for every spread
// constraint, hard or soft.
type matchingPods struct{ counts []*cluster.Counts }

func (s *matchingPods) PreScore(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	for i := range c.Pod.Spread {
		if c.Exhausted() {
			return false
		}
		s.counts = append(s.counts, c.CountMatching(&c.Pod.Spread[i], nil)) // nil: on all nodes
	}
	return len(s.counts) > 0
}

func (s *matchingPods) Score(n *cluster.NodeInfo) int64 {
	total := int64(0)
	for _, k := range s.counts {
		total -= k.Of(n)
	}
	return total
}

// softTaints penalizes nodes with untolerated PreferNoSchedule taints.
type softTaints struct{ taintToleration }

func (s *softTaints) Score(n *cluster.NodeInfo) int64 {
	untolerated := s.taintToleration.Score(n) // the number of such taints
	if untolerated > 0 {
		return -preferNoSchedulePenalty
	}
	return 0
}

// NormalizeScore leaves the scores as they are.
// It overrides the method of the embedded plugin.
func (*softTaints) NormalizeScore([]int64) {}

// softNodeAffinity scores preferred node affinity without normalization.
type softNodeAffinity struct{ nodeAffinity }

// NormalizeScore leaves the scores as they are.
// It overrides the method of the embedded plugin.
func (*softNodeAffinity) NormalizeScore([]int64) {}
