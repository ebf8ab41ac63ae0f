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
// Source: PodTopologySpread.PreScore, Score and NormalizeScore of kube-scheduler's plugin podtopologyspread, v1.37.2.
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

func (s *podTopologySpread) PreScore(c *cluster.Cycle, nodes []*cluster.NodeInfo) bool {
	// A node normally needs every topology key to be scored. kube-scheduler's built-in default constraints,
	// on hostname and zone, are the exception, so that they still spread Pods over nodes that have no zone.
	usesBuiltInDefaults := len(c.Pod.Spread) == 0 && c.Profile.SystemDefaults

	const hard = false // only the ScheduleAnyway constraints affect scores
	for _, constraint := range c.Constraints(hard) {
		state := &spreadState{SpreadConstraint: constraint, topology: c.Topology(constraint.Key)}
		s.constraints = append(s.constraints, state)
		if !usesBuiltInDefaults {
			s.keys = append(s.keys, state.topology)
		}
	}

	for _, state := range s.constraints {
		if c.Exhausted() {
			return false // the preview has exceeded its work limit
		}
		if state.Key == v1.LabelHostname { // count every Pod on the host, regardless of node inclusion policies
			state.counts = make([]int64, len(c.Slots))
			c.EachSpread(state.SpreadConstraint, func(p *cluster.Placed) { state.counts[p.Node.Slot]++ })
		} else {
			state.counts = c.CountMatching(state.SpreadConstraint, c.Eligible(state.SpreadConstraint, s.keys)).In
		}
		// Adding 2 keeps the logarithm positive, even if there are no domains.
		state.weight = math.Log(float64(state.countDomains(nodes, s.keys) + 2))
	}
	return len(s.constraints) > 0
}

// countDomains returns the number of domains among the remaining nodes. Nodes without the key form
// one domain. For the hostname key, each node is a domain.
func (state *spreadState) countDomains(nodes []*cluster.NodeInfo, keys []*cluster.Topology) int {
	count := 0
	seen := make([]bool, len(state.topology.Values)+1)
	for _, n := range nodes {
		if cluster.LacksAnyKey(n, keys) {
			continue
		}

		index := state.topology.At(n) + 1 // NoDomain is -1
		if state.Key == v1.LabelHostname || !seen[index] {
			count++
		}
		seen[index] = true
	}
	return count
}

// Score returns a penalty, which NormalizeScore reverses. Each matching Pod in the node's domain adds
// the constraint's weight. Adding maxSkew-1 to every node makes their differences count for less if
// the constraint tolerates a large skew.
func (s *podTopologySpread) Score(n *cluster.NodeInfo) int64 {
	if cluster.LacksAnyKey(n, s.keys) {
		return Ignored
	}

	sum := 0.0
	for _, state := range s.constraints {
		domain := state.topology.At(n)
		if domain == cluster.NoDomain {
			continue
		}
		var matchingPods int64
		if state.Key == v1.LabelHostname {
			matchingPods = state.counts[n.Slot]
		} else {
			matchingPods = state.counts[domain]
		}
		sum += float64(matchingPods)*state.weight + float64(state.MaxSkew-1)
	}
	return int64(math.Round(sum))
}

// NormalizeScore also reverses the order, because a raw score grows with the number of matching Pods.
func (*podTopologySpread) NormalizeScore(scores []int64) {
	least, most := slices.Min(scores), slices.Max(scores)
	for i, score := range scores {
		if most > 0 {
			scores[i] = MaxNodeScore * (most + least - score) / most
		} else { // no node has a penalty
			scores[i] = MaxNodeScore
		}
	}
}
