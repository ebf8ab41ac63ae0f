package fixbuilder

import (
	"cmp"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/message"
)

// KeepInjection is the fix for a result of DescribeRemoval. A replacement of the Pod would lose the same field.
var KeepInjection = fix.Fix{Kind: fix.Correct, Actor: fix.Admin,
	Text: "make that mutating webhook add to the field instead of overwriting it; the change applies only to new Pods"}

// DescribeRemoval names a constraint or toleration that the injection record of a Pod lists, and that the Pod lacks.
// It returns "" if there is none.
func DescribeRemoval(record *affinityclass.Injection, pod *corev1.PodSpec) string {
	if record == nil {
		return ""
	}
	const removed = "another webhook removed its injected "

	for _, key := range slices.Sorted(maps.Keys(record.NodeSelector)) {
		if value, found := pod.NodeSelector[key]; !found || value != record.NodeSelector[key] {
			return removed + "nodeSelector " + message.Quoted(key+"="+record.NodeSelector[key])
		}
	}

	// Terms and tolerations are not compared in full, because admission plugins may merge them.
	hasTerms := pod.Affinity != nil && pod.Affinity.NodeAffinity != nil && pod.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution != nil
	if record.NodeAffinity != nil && !hasTerms {
		return removed + "node affinity"
	}
	for _, injected := range record.Tolerations {
		if !slices.ContainsFunc(pod.Tolerations, func(t corev1.Toleration) bool { return t.Key == "" || t.Key == injected.Key }) {
			return removed + "toleration of " + message.Quoted(cmp.Or(injected.Key, "every taint"))
		}
	}
	return ""
}
