package podinfo

import (
	"maps"
	"slices"

	v1 "k8s.io/api/core/v1"
	quantity "k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/component-helpers/resource"
)

var fixedNames = [FixedResources]v1.ResourceName{CPU: v1.ResourceCPU, memory: v1.ResourceMemory, ephemeral: v1.ResourceEphemeralStorage}

// plainRequests is PodRequests of a Pod whose containers alone ask, and for the first resources
// alone, as most do; false for any other. It spares a dozen maps a Pod, which are half of the time
// of a snapshot: BenchmarkSetPod carries it.
func plainRequests(pod *v1.Pod) ([]ResourceAmount, bool) {
	if len(pod.Spec.InitContainers)+len(pod.Spec.Overhead) > 0 || pod.Spec.Resources != nil || resized(pod) {
		return nil, false
	}
	needs, others := make([]ResourceAmount, 0, FixedResources), 0
	for i := range pod.Spec.Containers {
		others += len(pod.Spec.Containers[i].Resources.Requests)
	}
	for number, name := range fixedNames {
		var sum quantity.Quantity
		for i := range pod.Spec.Containers {
			if asked, ok := pod.Spec.Containers[i].Resources.Requests[name]; ok {
				sum.Add(asked)
				others--
			}
		}
		if total := pod.Status.Resources; total != nil && (!sum.Equal(total.Requests[name]) || !sum.Equal(pod.Status.AllocatedResources[name])) {
			return nil, false
		}
		if amount := AmountOf(name, sum); amount != 0 {
			needs = append(needs, ResourceAmount{Resource{string(name), number}, amount})
		}
	}
	total := pod.Status.Resources
	return needs, others == 0 && (total == nil || max(len(total.Requests), len(pod.Status.AllocatedResources)) <= len(needs))
}

// resized says whether the status may tell of other requests than a container has.
func resized(pod *v1.Pod) bool {
	for i := range pod.Status.ContainerStatuses {
		status := &pod.Status.ContainerStatuses[i]
		named := func(c v1.Container) bool { return c.Name == status.Name }
		at := slices.IndexFunc(pod.Spec.Containers, named)
		if at < 0 || slices.ContainsFunc(pod.Spec.Containers[at+1:], named) {
			return true
		}
		differs := func(told v1.ResourceList) bool {
			return told != nil && !maps.EqualFunc(told, pod.Spec.Containers[at].Resources.Requests, quantity.Quantity.Equal)
		}
		if differs(status.AllocatedResources) || status.Resources != nil && differs(status.Resources.Requests) {
			return true
		}
	}
	return len(pod.Status.InitContainerStatuses) > 0 || resource.IsPodResizeInfeasible(pod)
}
