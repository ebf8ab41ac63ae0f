package score

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// This file scores nodes by Pod affinity and anti-affinity, like kube-scheduler's InterPodAffinity
// plugin.

// interPodAffinity sums these weights for each topology domain, such as a zone:
//
//   - those of the Pod's preferred terms that match an existing Pod
//   - those of the preferred terms of existing Pods that match the Pod
//   - HardPodAffinityWeight for each required affinity term of an existing Pod that matches the Pod
//
// Preferred anti-affinity has a negative weight.
// Source: InterPodAffinity.PreScore, Score and NormalizeScore of the plugin interpodaffinity, v1.37.2.
type interPodAffinity struct{ sums []*cluster.Counts }

func (s *interPodAffinity) PreScore(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	sums := map[string]*cluster.Counts{} // by topology key
	add := func(p *cluster.Placed, t *podinfo.Term, weight int64) {
		if sums[t.TopologyKey] == nil {
			sums[t.TopologyKey] = c.Topology(t.TopologyKey).Count()
		}
		sums[t.TopologyKey].Add(p.Node, weight)
	}

	// The Pod's own preferred terms.
	hasPreferences := false
	for _, t := range c.Pod.PlacedTerms {
		isRequired := t.Weight == 0
		if isRequired {
			continue
		}
		if c.Exhausted() {
			return false // the preview has exceeded its work limit
		}
		hasPreferences = true
		c.EachMatching(t, func(p *cluster.Placed) { add(p, t, t.Weight) })
	}
	if !hasPreferences && c.Profile.OwnPreferencesOnly {
		return false // the profile ignores the terms of existing Pods for a Pod without preferences
	}

	// The terms of existing Pods that match this Pod. A required affinity term has the weight 0, and
	// counts with HardPodAffinityWeight instead.
	const visitRequiredAntiAffinity = false // false selects all other terms, which are those that affect scores
	c.EachExisting(visitRequiredAntiAffinity, func(p *cluster.Placed, t *podinfo.Term) {
		add(p, t, cmp.Or(t.Weight, c.Profile.HardPodAffinityWeight))
	})

	s.sums = slices.Collect(maps.Values(sums))
	return len(s.sums) > 0
}

func (s *interPodAffinity) Score(n *cluster.NodeInfo) int64 {
	total := int64(0)
	for _, sum := range s.sums {
		total += sum.Of(n)
	}
	return total
}

// NormalizeScore scales the scores to the range from 0 to MaxNodeScore. If all are equal, they become 0.
func (*interPodAffinity) NormalizeScore(scores []int64) {
	least, most := slices.Min(scores), slices.Max(scores)
	for i, score := range scores {
		scores[i] = 0
		if most > least {
			scores[i] = int64(MaxNodeScore * (float64(score-least) / float64(most-least)))
		}
	}
}
