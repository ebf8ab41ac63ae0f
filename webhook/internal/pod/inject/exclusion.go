package inject

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// withExclusions extends what the injected classes add, so that the Pod avoids the reserved nodes which it
// tolerates. A toleration shows no wish for those nodes: other pools can have the same taint, and many charts tolerate
// common taints. If the Pod selects only reserved nodes, or the exclusion exceeds a limit, withExclusions returns added
// unchanged. Validation then denies the Pod, and names the cause.
func withExclusions(d *gather.Description, added *affinityclass.Injection, injected []*affinityclass.Class, peers map[string]string) *affinityclass.Injection {
	if len(d.Reserved) == 0 {
		return added
	}

	pod := d.Pod // a copy; d.Pod stays as its author wrote it
	pod.Edit(added.Apply)

	tolerated := pod.Spec.ReachedClasses(d.Reserved, pod.Spec.Tolerations)
	attempts := [][]*affinityclass.Class{tolerated}
	if d.Gated() {
		attempts = [][]*affinityclass.Class{reachableLater(d.Reserved, &pod, tolerated), tolerated}
	}

	inject := func(outside *affinityclass.Class) (*affinityclass.Injection, error) {
		return additionsWithPeers(d, append(slices.Clip(injected), outside), peers)
	}
	for _, classes := range attempts {
		if len(classes) == 0 {
			break
		}
		if extended, _ := d.Policy.InjectExclusion(classes, inject); extended != nil {
			return extended
		}
	}
	return added
}

// reachableLater returns the reserved classes to exclude for a Pod with scheduling gates. A queue may give it any
// toleration when it chooses a pool. The exclusion cannot wait until then, because an update may not add a term.
//
// This precaution must not strand the Pod. It therefore skips a class that names its nodes, because Karpenter ignores
// a Pod whose affinity mentions a node's name.
func reachableLater(reserved []*affinityclass.Class, pod *decoded.Pod, tolerated []*affinityclass.Class) []*affinityclass.Class {
	reachable := pod.Spec.ReachedClasses(reserved, []corev1.Toleration{{Operator: corev1.TolerationOpExists}})
	return slices.DeleteFunc(reachable, func(class *affinityclass.Class) bool {
		return (!class.Excludable() || namesNodes(class)) && !slices.Contains(tolerated, class)
	})
}

func namesNodes(class *affinityclass.Class) bool {
	isHostname := func(r corev1.NodeSelectorRequirement) bool { return r.Key == corev1.LabelHostname }
	return slices.ContainsFunc(class.Scheduling().NodeAffinity.Required.NodeSelectorTerms, func(term corev1.NodeSelectorTerm) bool {
		return len(term.MatchFields) > 0 || slices.ContainsFunc(term.MatchExpressions, isHostname)
	})
}
