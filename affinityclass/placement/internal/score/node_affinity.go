package score

import (
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
)

// nodeAffinity sums the weights of the preferred node affinity terms that a node matches, including
// those that the profile adds.
// Source: NodeAffinity.Score of kube-scheduler's plugin nodeaffinity, v1.37.2.
type nodeAffinity struct {
	terms []*nodeaffinity.PreferredSchedulingTerms
}

func (s *nodeAffinity) PreScore(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	for _, terms := range []*nodeaffinity.PreferredSchedulingTerms{c.Pod.PreferredNodes, c.Profile.AddedPreferences} {
		if terms != nil {
			s.terms = append(s.terms, terms)
		}
	}
	return len(s.terms) > 0
}

func (s *nodeAffinity) Score(n *cluster.NodeInfo) int64 {
	sum := int64(0)
	for _, terms := range s.terms {
		sum += terms.Score(n.Node)
	}
	return sum
}

func (*nodeAffinity) NormalizeScore(scores []int64) { normalize(scores) }
