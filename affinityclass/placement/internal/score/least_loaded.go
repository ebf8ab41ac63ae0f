package score

import "github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"

// leastLoaded are the plugins of Kairon's rules, each with its own weight in it.
func leastLoaded() []Row {
	return []Row{
		{"load", &load{}, 1},
		{"preferredAffinity", &softTerms{sign: 1}, 1}, {"preferredAntiAffinity", &softTerms{sign: -1}, 1},
		{"topologySpread", &matchingPods{}, 1}, {"taints", &softTaints{}, 1},
		{"deviceHint", &deviceHint{}, 1}, {"nodeAffinity", &softNodes{}, 1},
	}
}

const (
	// preferNoSchedulePenalty is what an untolerated PreferNoSchedule taint
	// costs a node, once, however many it bears.
	preferNoSchedulePenalty = 30
	// deviceHintBonus is what a node gains by owning the devices that are
	// already allocated to the Pod's claims. A hint, never an allocation.
	deviceHintBonus = 30
)

// load prefers nodes with few neighbours.
type load struct{ *cluster.Cycle }

func (s *load) PreScore(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	s.Cycle = c
	return true
}

func (s *load) Score(n *cluster.NodeInfo) int64 { return -s.Neighbouring(n) }

// softTerms weighs every soft Pod term of one sign whose neighbour is in the node's domain.
type softTerms struct {
	sign    int64
	weights []int64
	near    []*cluster.Domains // by weight
}

func (s *softTerms) PreScore(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	for _, t := range c.Pod.Preferred {
		if (t.Weight < 0) != (s.sign < 0) {
			continue
		}
		if c.Exhausted() {
			return false
		}
		d := c.Domains(t.TopologyKey)
		c.EachMatching(t, d.Note)
		s.weights, s.near = append(s.weights, t.Weight), append(s.near, d)
	}
	return len(s.near) > 0
}

func (s *softTerms) Score(n *cluster.NodeInfo) int64 {
	total := int64(0)
	for i, d := range s.near {
		if d.In(n) != nil {
			total += s.weights[i]
		}
	}
	return total
}

// matchingPods subtracts the matching Pods of the node's domain, for every spread constraint,
// hard ones too.
type matchingPods struct{ counts []*cluster.Counts }

func (s *matchingPods) PreScore(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	for i := range c.Pod.Spread {
		if c.Exhausted() {
			return false
		}
		s.counts = append(s.counts, c.CountMatching(&c.Pod.Spread[i], nil))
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

// softTaints is whether the Pod does not tolerate a soft taint of the node.
type softTaints struct{ taintToleration }

func (s *softTaints) Score(n *cluster.NodeInfo) int64 {
	return -preferNoSchedulePenalty * min(s.taintToleration.Score(n), 1)
}

// NormalizeScore leaves the scores as they are.
func (*softTaints) NormalizeScore([]int64) {}

// softNodes is preferred node affinity, as it is before it is normalised.
type softNodes struct{ nodeAffinity }

// NormalizeScore leaves the scores as they are.
func (*softNodes) NormalizeScore([]int64) {}
