package disruption

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/taints"
)

// This file finds the tolerations that admission adds to a placeholder, and that the evicted Pods lack. A running
// placeholder is the signal to drain, so it must not reach a tainted node that is closed to those Pods.

// findExtraTaint returns a taint that the placeholder tolerates only after admission, and that the replacement of
// some evicted Pod does not tolerate. It returns nil if there is none.
func (p *Predictor) findExtraTaint(original, admitted *corev1.Pod) *corev1.Taint {
	requests := placement.Requests(original)
	for _, toleration := range admitted.Spec.Tolerations {
		// The API server adds tolerations of these two kinds to the replacements too.
		_, isForDevice := requests[corev1.ResourceName(toleration.Key)]
		if isForDevice || taints.IsTransient(toleration.Key) || toleration.Effect == corev1.TaintEffectPreferNoSchedule {
			continue
		}

		for _, taint := range p.taintsOpenedBy(toleration, admitted) {
			if !tolerates(original, taint) && !p.allReplacementsTolerate(taint) {
				return &taint
			}
		}
	}
	return nil
}

// taintsOpenedBy returns the lasting taints that a toleration of a Pod matches on the nodes that the Pod selects. If no
// node at all has such a taint, it returns the one that the toleration describes, because an autoscaler could add
// that node for the placeholder.
func (p *Predictor) taintsOpenedBy(toleration corev1.Toleration, pod *corev1.Pod) (opened []corev1.Taint) {
	isMatched := func(taint corev1.Taint) bool { return taints.IsTolerated(&taint, toleration) }
	var tainted []*corev1.Node
	for _, node := range p.nodes() {
		if slices.ContainsFunc(lastingTaints(node), isMatched) {
			tainted = append(tainted, node)
		}
	}
	if tainted == nil {
		return []corev1.Taint{{Key: toleration.Key, Value: toleration.Value, Effect: cmp.Or(toleration.Effect, corev1.TaintEffectNoSchedule)}}
	}

	for _, node := range matchingNodes(pod, tainted) {
		for _, taint := range lastingTaints(node) {
			if isMatched(taint) && !slices.Contains(opened, taint) {
				opened = append(opened, taint)
			}
		}
	}
	return opened
}

// allReplacementsTolerate considers the Pods of every node to drain, because a rolling plan can move a Pod twice.
func (p *Predictor) allReplacementsTolerate(taint corev1.Taint) bool {
	for _, pod := range p.evicted {
		replacement, hasController := p.Replacements[client.ObjectKeyFromObject(pod)]
		if !hasController && !tolerates(pod, taint) {
			return false
		}
		if replacement != nil && !replacement.Admits([]corev1.Taint{taint}) {
			return false
		}
	}
	return true
}

// lastingTaints returns the taints that keep Pods off a node, except transient ones such as that of a cordon.
func lastingTaints(node *corev1.Node) []corev1.Taint {
	return slices.DeleteFunc(slices.Clone(node.Spec.Taints), func(taint corev1.Taint) bool {
		return taint.Effect == corev1.TaintEffectPreferNoSchedule || taints.IsTransient(taint.Key)
	})
}

func tolerates(pod *corev1.Pod, taint corev1.Taint) bool {
	return taints.IsTolerated(&taint, pod.Spec.Tolerations...)
}
