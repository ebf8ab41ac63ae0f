package surge

import (
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
)

// This file recognizes the taints that mark nodes as being under maintenance.

// Marks returns the keys of the taints that appear to mark nodes for maintenance. Such a taint is
// on all the maintained nodes and on no other, and no evicted Pod tolerates it by key. A taint that
// Pods tolerate by key marks a dedicated pool instead.
func Marks(maintained, others []*v1.Node, leaving []*v1.Pod) []string {
	var marks []string
	for _, taint := range maintained[0].Spec.Taints {
		lacks := func(n *v1.Node) bool { return !hasTaint(n, taint.Key) }
		bearing := func(n *v1.Node) bool { return hasTaint(n, taint.Key) }
		if slices.ContainsFunc(maintained, lacks) || slices.ContainsFunc(others, bearing) || slices.Contains(marks, taint.Key) {
			continue
		}
		named := func(t v1.Toleration) bool { return t.Key == taint.Key }
		if !slices.ContainsFunc(leaving, func(p *v1.Pod) bool { return slices.ContainsFunc(p.Spec.Tolerations, named) }) {
			marks = append(marks, taint.Key)
		}
	}
	return marks
}

func hasTaint(node *v1.Node, key string) bool {
	return slices.ContainsFunc(node.Spec.Taints, func(t v1.Taint) bool { return t.Key == key })
}

// tolerationsFor returns tolerations for the NoSchedule and NoExecute taints in the list.
func tolerationsFor(taints []v1.Taint) []v1.Toleration {
	var all []v1.Toleration
	for _, taint := range taints {
		if taint.Effect != v1.TaintEffectPreferNoSchedule {
			all = append(all, v1.Toleration{Key: taint.Key, Operator: v1.TolerationOpEqual, Value: taint.Value, Effect: taint.Effect})
		}
	}
	return all
}

// Lasting returns the taints that a new node of the same type would also have.
func (p *Placeholder) Lasting(taints []v1.Taint) []v1.Taint {
	return slices.DeleteFunc(slices.Clone(taints), func(taint v1.Taint) bool {
		return isTransientTaint(taint.Key) || slices.Contains(p.Maintenance, taint.Key)
	})
}

// isTransientTaint reports whether a taint describes a node's condition or lifecycle. A placeholder
// that tolerated it could be scheduled on another node that is about to be removed. Source: the
// well-known taints of Kubernetes, its cloud providers, Karpenter and the cluster autoscaler.
func isTransientTaint(key string) bool {
	switch key {
	case "karpenter.sh/disrupted", "karpenter.sh/disruption", "ToBeDeletedByClusterAutoscaler", "DeletionCandidateOfClusterAutoscaler":
		return true
	}
	return strings.HasPrefix(key, "node.kubernetes.io/") || strings.HasPrefix(key, "node.cloudprovider.kubernetes.io/")
}
