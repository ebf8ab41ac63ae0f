package podinfo

import (
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/taints"
)

// Untolerated returns the taints with one of the given effects that no toleration matches.
func Untolerated(all []v1.Taint, tolerations []v1.Toleration, effects ...v1.TaintEffect) []v1.Taint {
	var left []v1.Taint
	for i := range all {
		if slices.Contains(effects, all[i].Effect) && !taints.IsTolerated(&all[i], tolerations...) {
			left = append(left, all[i])
		}
	}
	return left
}

// Admits reports whether the Pod tolerates all NoSchedule and NoExecute taints in the list.
func (r *PodInfo) Admits(all []v1.Taint) bool {
	return len(Untolerated(all, r.Tolerations, v1.TaintEffectNoSchedule, v1.TaintEffectNoExecute)) == 0
}

// ToleratesCordon reports whether the Pod can be scheduled on a cordoned node.
func (r *PodInfo) ToleratesCordon() bool {
	return taints.IsTolerated(&v1.Taint{Key: v1.TaintNodeUnschedulable, Effect: v1.TaintEffectNoSchedule}, r.Tolerations...)
}
