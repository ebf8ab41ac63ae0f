package surge

import (
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/taints"
)

// This file recognizes the taints that mark nodes as being under maintenance.

// Marks returns the keys of the taints that appear to mark nodes for maintenance. Such a taint is
// on all the maintained nodes and on no other, and no evicted Pod tolerates it by key. A taint that
// Pods tolerate by key marks a dedicated pool instead. maintained must not be empty.
func Marks(maintained, others []*v1.Node, leaving []*v1.Pod) []string {
	// A mark is on every maintained node, so the taints of the first one are the only candidates.
	var marks []string
	for _, taint := range maintained[0].Spec.Taints {
		if slices.Contains(marks, taint.Key) {
			continue
		}

		onAllMaintained := !slices.ContainsFunc(maintained, func(n *v1.Node) bool { return !hasTaint(n, taint.Key) })
		onOtherNodes := slices.ContainsFunc(others, func(n *v1.Node) bool { return hasTaint(n, taint.Key) })
		if !onAllMaintained || onOtherNodes {
			continue
		}

		toleratesByKey := func(p *v1.Pod) bool {
			return slices.ContainsFunc(p.Spec.Tolerations, func(t v1.Toleration) bool { return t.Key == taint.Key })
		}
		if !slices.ContainsFunc(leaving, toleratesByKey) {
			marks = append(marks, taint.Key)
		}
	}
	return marks
}

func hasTaint(node *v1.Node, key string) bool {
	return slices.ContainsFunc(node.Spec.Taints, func(t v1.Taint) bool { return t.Key == key })
}

// containsTaint reports whether a list has a taint with the same key, value and effect.
func containsTaint(list []v1.Taint, taint v1.Taint) bool {
	return slices.ContainsFunc(list, func(t v1.Taint) bool { return t.MatchTaint(&taint) && t.Value == taint.Value })
}

// tolerationsFor returns tolerations for the NoSchedule and NoExecute taints in the list.
func tolerationsFor(list []v1.Taint) []v1.Toleration {
	var all []v1.Toleration
	for _, taint := range list {
		if taint.Effect != v1.TaintEffectPreferNoSchedule {
			all = append(all, v1.Toleration{Key: taint.Key, Operator: v1.TolerationOpEqual, Value: taint.Value, Effect: taint.Effect})
		}
	}
	return all
}

// Lasting returns the taints that a new node of the same type would also have. It leaves out transient taints,
// such as that of a cordon, and the maintenance taints. A placeholder that tolerated one of those could be
// scheduled on another node that is about to be removed.
func (p *Placeholder) Lasting(all []v1.Taint) []v1.Taint {
	return slices.DeleteFunc(slices.Clone(all), func(taint v1.Taint) bool {
		return taints.IsTransient(taint.Key) || slices.Contains(p.Maintenance, taint.Key)
	})
}
