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
// Source: TaintToleration.Filter of its plugin tainttoleration, v1.37.2.
type taintToleration struct {
	tolerations []v1.Toleration
	effects     []v1.TaintEffect
	reasonCache[untolerated]
}

// untolerated is the first taint of a node that the Pod does not tolerate.
type untolerated struct {
	key, value string
	effect     v1.TaintEffect
	more       bool // the node has further untolerated taints
}

func (f *taintToleration) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	f.tolerations = c.Pod.Tolerations
	f.reasonCache = reasonCache[untolerated]{}
	f.effects = []v1.TaintEffect{v1.TaintEffectNoExecute, v1.TaintEffectNoSchedule}
	if c.Pod.BypassesScheduler() {
		f.effects = f.effects[:1] // only NoExecute, because the kubelet ignores NoSchedule
	}

	// The filter is needed only if some node has a taint.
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

	first := untolerated{key: taints[0].Key, value: taints[0].Value, effect: taints[0].Effect, more: len(taints) > 1}
	// The reasonCache lets nodes with the same taint share one Reason.
	return f.get(first, first.newReason)
}

func (u untolerated) newReason() *Reason {
	text := u.key
	if u.value != "" {
		text += "=" + u.value
	}

	reason := &Reason{Term: text + ":" + string(u.effect), Rule: fmt.Sprintf("untolerated %s taint %s", u.effect, text)}
	// Remedy is the single change that would pass this filter, so there is none if further taints remain.
	if !u.more {
		reason.Remedy = "tolerate " + reason.Term
	}
	return reason
}
