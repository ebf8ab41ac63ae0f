package review

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
)

// missingTolerationWarnings warns about a template that selects the nodes of its classes, but lacks
// their tolerations even after injection. Its Pods are admitted, and a DaemonSet simply gets none on
// the tainted nodes. The tolerations of an operator's resource are not read, so it is skipped.
func (p *podReview) missingTolerationWarnings(classes []*affinityclass.Class) []string {
	template := p.request.Template
	tolerates := func(class *affinityclass.Class) bool { return len(class.Scheduling().Tolerations) > 0 }
	if template == nil || template.Fields != nil || !slices.ContainsFunc(classes, tolerates) {
		return nil
	}
	missing, err := affinityclass.Inject(&corev1.Pod{Spec: corev1.PodSpec{Tolerations: p.request.Pod.Spec.Tolerations}}, classes...)
	if err != nil || missing == nil {
		return nil
	}
	taints := blockingTaints(missing.Tolerations)
	if len(taints) == 0 {
		return nil
	}
	return []string{clip(fmt.Sprintf("%s: it cannot run on nodes with the taint %s, which its class tolerates; add that toleration to %s",
		p.title(), strings.Join(taints, " or "), template.Field(affinityclass.TolerationsField)))}
}

// blockingTaints describes the taints that would keep a Pod off a node without these tolerations.
func blockingTaints(tolerations []corev1.Toleration) (taints []string) {
	for _, t := range tolerations {
		// A Pod can run without tolerating a preference, or a node condition such as unreachable.
		if t.Effect != corev1.TaintEffectPreferNoSchedule && !strings.HasPrefix(t.Key, "node.kubernetes.io/") {
			taint := corev1.Taint{Key: cmp.Or(t.Key, "*"), Value: t.Value, Effect: t.Effect}
			taints = append(taints, strings.TrimSuffix(taint.ToString(), ":"))
		}
	}
	return taints
}
