package nodes

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// nodeRequests maps a node name to the total requests of its Pods.
type nodeRequests map[string]placement.Amounts

// observe adds the requests of a scheduled, unfinished Pod and ignores other objects.
func (r nodeRequests) observe(kind schema.GroupKind, object client.Object) {
	pod, ok := object.(*corev1.Pod)
	if kind != state.Pod || !ok || pod.Spec.NodeName == "" {
		return
	}
	if pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed {
		return
	}

	sum := r[pod.Spec.NodeName]
	if sum == nil {
		sum = placement.Amounts{}
		r[pod.Spec.NodeName] = sum
	}
	sum[corev1.ResourcePods]++
	for name, amount := range placement.Takes(pod) {
		sum[name] += amount
	}
}

// setUsage sets the Usage of each node. nodes must be in the same order as the Nodes in s.
func (r nodeRequests) setUsage(s *state.State, nodes []Node) {
	for i, node := range state.Objects[*corev1.Node](s, state.Node) {
		// placement.Allocatable leaves out the number of Pods, which is not a resource that Pods request.
		amounts := placement.Allocatable(node)
		amounts[corev1.ResourcePods] = node.Status.Allocatable.Pods().Value()

		// The exported maps hold the same amounts as text.
		u := &Usage{Allocatable: map[string]string{}, Requested: map[string]string{}, allocatable: amounts, requested: r[node.Name]}
		for name, amount := range u.allocatable {
			allocatable := placement.Quantity(name, amount)
			requested := placement.Quantity(name, u.requested[name])
			u.Allocatable[string(name)] = allocatable.String()
			u.Requested[string(name)] = requested.String()
		}
		nodes[i].Usage = u
	}
}
