package filter

import (
	"fmt"
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// taintToleration implements kube-scheduler's TaintToleration filter for NoSchedule and NoExecute
// taints. The reason names the first untolerated taint.
type taintToleration struct {
	tolerations []v1.Toleration
	effects     []v1.TaintEffect
	reasonCache[untolerated]
}

type untolerated struct {
	key, value string
	effect     v1.TaintEffect
	more       bool // the node has further untolerated taints
}

func (f *taintToleration) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	f.tolerations, f.reasonCache = c.Pod.Tolerations, reasonCache[untolerated]{}
	f.effects = []v1.TaintEffect{v1.TaintEffectNoExecute, v1.TaintEffectNoSchedule}
	if c.Pod.BypassesScheduler() {
		f.effects = f.effects[:1] // the kubelet ignores NoSchedule
	}
	return slices.ContainsFunc(c.Order, func(n *cluster.NodeInfo) bool { return n.Tainted })
}

func (f *taintToleration) Filter(n *cluster.NodeInfo) *Reason {
	if !n.Tainted {
		return nil
	}
	taints := podinfo.Untolerated(n.Taints, f.tolerations, f.effects...)
	if len(taints) == 0 {
		return nil
	}
	return f.get(untolerated{taints[0].Key, taints[0].Value, taints[0].Effect, len(taints) > 1}, func() *Reason {
		text := taints[0].Key
		if taints[0].Value != "" {
			text += "=" + taints[0].Value
		}
		reason := &Reason{Term: text + ":" + string(taints[0].Effect), Rule: fmt.Sprintf("untolerated %s taint %s", taints[0].Effect, text)}
		if len(taints) == 1 {
			reason.Mend = "tolerate " + reason.Term
		}
		return reason
	})
}
