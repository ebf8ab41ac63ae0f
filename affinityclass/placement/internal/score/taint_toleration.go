package score

import (
	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// taintToleration prefers nodes with few untolerated PreferNoSchedule taints.
// Source: TaintToleration.Score and NormalizeScore of kube-scheduler's plugin tainttoleration, v1.37.2.
type taintToleration struct{ tolerations []v1.Toleration }

func (s *taintToleration) PreScore(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	s.tolerations = c.Pod.Tolerations
	return true
}

func (s *taintToleration) Score(n *cluster.NodeInfo) int64 {
	if !n.Tainted {
		return 0
	}
	return int64(len(podinfo.Untolerated(n.Taints, s.tolerations, v1.TaintEffectPreferNoSchedule)))
}

func (*taintToleration) NormalizeScore(scores []int64) {
	normalize(scores)
	for i := range scores {
		scores[i] = MaxNodeScore - scores[i]
	}
}
