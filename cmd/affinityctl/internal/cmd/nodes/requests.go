package nodes

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// nodeRequests is what the Pods of each node request.
type nodeRequests map[string]placement.Amounts

// observe adds a Pod.
func (r nodeRequests) observe(kind schema.GroupKind, object client.Object) {
	pod, ok := object.(*corev1.Pod)
	if kind != state.Pod || !ok || pod.Spec.NodeName == "" || pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed {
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

// setUsage gives the nodes of a State their usage.
func (r nodeRequests) setUsage(s *state.State, nodes []Node) {
	for i, node := range state.Objects[*corev1.Node](s, state.Node) {
		u := &Usage{Allocatable: map[string]string{}, Requested: map[string]string{}, amounts: placement.Allocatable(node), asked: r[node.Name]}
		u.amounts[corev1.ResourcePods] = node.Status.Allocatable.Pods().Value()
		for name, amount := range u.amounts {
			has, asked := placement.Quantity(name, amount), placement.Quantity(name, u.asked[name])
			u.Allocatable[string(name)], u.Requested[string(name)] = has.String(), asked.String()
		}
		nodes[i].Usage = u
	}
}
