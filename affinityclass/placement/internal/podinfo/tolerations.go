package podinfo

import (
	"slices"

	"github.com/go-logr/logr"
	v1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1"
)

// Tolerates reports whether any of the tolerations matches the taint. It evaluates the operators Gt and Lt,
// although their feature gate is off by default. The API server rejects them while the gate is off, so a Pod
// that has one runs in a cluster where they work.
func Tolerates(tolerations []v1.Toleration, taint *v1.Taint) bool {
	const enableComparisonOperators = true
	return corev1.TolerationsTolerateTaint(logr.Discard(), tolerations, taint, enableComparisonOperators)
}

// Untolerated returns the taints with one of the given effects that no toleration matches.
func Untolerated(taints []v1.Taint, tolerations []v1.Toleration, effects ...v1.TaintEffect) []v1.Taint {
	var left []v1.Taint
	for i := range taints {
		if slices.Contains(effects, taints[i].Effect) && !Tolerates(tolerations, &taints[i]) {
			left = append(left, taints[i])
		}
	}
	return left
}

// Admits reports whether the Pod tolerates all NoSchedule and NoExecute taints in the list.
func (r *PodInfo) Admits(taints []v1.Taint) bool {
	return len(Untolerated(taints, r.Tolerations, v1.TaintEffectNoSchedule, v1.TaintEffectNoExecute)) == 0
}

// ToleratesCordon reports whether the Pod can be scheduled on a cordoned node.
func (r *PodInfo) ToleratesCordon() bool {
	return Tolerates(r.Tolerations, &v1.Taint{Key: v1.TaintNodeUnschedulable, Effect: v1.TaintEffectNoSchedule})
}
