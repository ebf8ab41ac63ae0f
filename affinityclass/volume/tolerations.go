package volume

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/taints"
)

// CheckTolerations reports whether a change of a Pod's tolerations cuts it off from the volume of a claim. nodes are
// those that the Pod selects after the change. There is a conflict if the Pod tolerated one of the nodes that can mount
// the volume before the change, and tolerates none of them after it.
func CheckTolerations(claim string, volume *corev1.PersistentVolume, nodes []*corev1.Node, before, after []corev1.Toleration) (Conflict, bool) {
	reach := reachOf(volume)
	if !reach.isLimited() {
		return Conflict{}, false
	}

	canMount := reach.matcher()
	var lost *corev1.Taint
	for _, node := range nodes {
		if !canMount(node) {
			continue
		}
		taint := blockingTaint(node, after)
		if taint == nil {
			return Conflict{}, false
		}
		if lost == nil && blockingTaint(node, before) == nil {
			lost = taint
		}
	}

	if lost == nil {
		return Conflict{}, false
	}
	return Conflict{Claim: claim, Volume: volume.Name, Location: reach.String(), Taint: lost.ToString()}, true
}

// blockingTaint returns the first lasting taint that keeps a Pod with the tolerations off a node, or nil.
func blockingTaint(node *corev1.Node, tolerations []corev1.Toleration) *corev1.Taint {
	for i := range node.Spec.Taints {
		taint := &node.Spec.Taints[i]
		blocks := taint.Effect != corev1.TaintEffectPreferNoSchedule && !taints.IsTransient(taint.Key)
		if blocks && !taints.IsTolerated(taint, tolerations...) {
			return taint
		}
	}
	return nil
}
