package classes

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// freeCapacity returns the unrequested CPU and memory of the nodes of a class, leaving out those that are
// unusable or reserved for other namespaces. reserved is a set of node names. The result maps a resource name to
// a formatted quantity. It is nil if nodes or Pods were not read.
func freeCapacity(read *state.State, class *describe.Class, reserved map[string]bool) map[string]string {
	if read.Unread(corev1.NamespaceAll, state.Node, state.Pod) != nil {
		return nil
	}

	counted := map[string]bool{}
	for _, name := range class.Nodes {
		counted[name] = !reserved[name] && !class.Unusable[name]
	}

	left := placement.Amounts{corev1.ResourceCPU: 0, corev1.ResourceMemory: 0}
	add := func(amounts placement.Amounts, sign int64) {
		for name := range left {
			left[name] += sign * amounts[name]
		}
	}
	for _, node := range state.Objects[*corev1.Node](read, state.Node) {
		if counted[node.Name] {
			add(placement.Allocatable(node), 1)
		}
	}
	for _, pod := range state.Objects[*corev1.Pod](read, state.Pod) {
		if counted[pod.Spec.NodeName] {
			add(placement.InUse(pod), -1)
		}
	}

	return output.Quantities(left)
}
