package podinfo

import (
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	helper "k8s.io/component-helpers/resource"
)

// This file extracts the properties of a Pod that are used to score nodes.

// NonZero holds a Pod's cpu (in millicores) and memory as kube-scheduler counts them for scoring. A
// container without a request counts as a small default.
type NonZero [2]int64

// The defaults for a container without a request.
// Source: DefaultMilliCPURequest and DefaultMemoryRequest of kube-scheduler's package util.
const (
	defaultCPU    = 100
	defaultMemory = 200 * 1024 * 1024
)

func defaultRequests() v1.ResourceList {
	return v1.ResourceList{
		v1.ResourceCPU:    *resource.NewMilliQuantity(defaultCPU, resource.DecimalSI),
		v1.ResourceMemory: *resource.NewQuantity(defaultMemory, resource.DecimalSI),
	}
}

// NonZeroRequests returns a scheduled Pod's requests for scoring. If the Pod has Pod-level
// requests, defaults apply only to resources that nothing in the Pod requests.
// Source: CalculateResource of kube-scheduler's framework.
func NonZeroRequests(pod *v1.Pod, options helper.PodResourcesOptions) NonZero {
	whole := helper.IsPodLevelRequestsSet(pod)
	if !whole && !options.UseStatusResources {
		return ContainerRequests(pod)
	}
	supposed := defaultRequests()
	if whole {
		for name := range helper.PodRequests(pod, options) {
			delete(supposed, name)
		}
	}
	options.NonMissingContainerRequests = supposed
	requests := helper.PodRequests(pod, options)
	return NonZero{AmountOf(v1.ResourceCPU, requests[v1.ResourceCPU]), AmountOf(v1.ResourceMemory, requests[v1.ResourceMemory])}
}

// InUseOf returns a scheduled Pod's requests for filtering and for scoring. If every container
// requests cpu and memory, the second follows from the first, which halves the cost of SetPod.
func InUseOf(pod *v1.Pod) ([]ResourceAmount, NonZero) {
	needs := PodRequests(pod, InUse())
	silent := func(c v1.Container) bool {
		_, cpu := c.Resources.Requests[v1.ResourceCPU]
		_, memory := c.Resources.Requests[v1.ResourceMemory]
		return !cpu || !memory
	}
	if slices.ContainsFunc(pod.Spec.Containers, silent) || slices.ContainsFunc(pod.Spec.InitContainers, silent) {
		return needs, NonZeroRequests(pod, InUse())
	}
	var counts NonZero
	for _, need := range needs {
		switch v1.ResourceName(need.Name) {
		case v1.ResourceCPU:
			counts[0] = need.Amount
		case v1.ResourceMemory:
			counts[1] = need.Amount
		}
	}
	return needs, counts
}

// ContainerRequests returns the scoring requests of a Pod being placed, ignoring Pod-level
// requests. It does not call the library, which copies each container's requests and would exceed a
// preview's memory limit for a Pod with a thousand containers.
// Source: AggregateContainerRequests of k8s.io/component-helpers/resource.
func ContainerRequests(pod *v1.Pod) NonZero {
	var sum, beside, most NonZero // all running containers; sidecars so far; peak during init
	for i := range pod.Spec.InitContainers {
		c := &pod.Spec.InitContainers[i]
		own := requestsWithDefaults(c)
		starting := beside.Plus(own, 1)
		if c.RestartPolicy != nil && *c.RestartPolicy == v1.ContainerRestartPolicyAlways {
			beside, sum = starting, sum.Plus(own, 1)
		}
		most = NonZero{max(most[0], starting[0]), max(most[1], starting[1])}
	}
	for i := range pod.Spec.Containers {
		sum = sum.Plus(requestsWithDefaults(&pod.Spec.Containers[i]), 1)
	}
	return NonZero{max(most[0], sum[0]), max(most[1], sum[1])}.Plus(cpuAndMemory(pod.Spec.Overhead, NonZero{}), 1)
}

// Plus returns n plus other multiplied by times.
func (n NonZero) Plus(other NonZero, times int64) NonZero {
	return NonZero{n[0] + times*other[0], n[1] + times*other[1]}
}

func requestsWithDefaults(c *v1.Container) NonZero {
	return cpuAndMemory(c.Resources.Requests, NonZero{defaultCPU, defaultMemory})
}

// cpuAndMemory returns the cpu and memory in list, using missing for those that are not set.
func cpuAndMemory(list v1.ResourceList, missing NonZero) NonZero {
	for i, name := range []v1.ResourceName{v1.ResourceCPU, v1.ResourceMemory} {
		if quantity, ok := list[name]; ok {
			missing[i] = AmountOf(name, quantity)
		}
	}
	return missing
}

// OtherRequests returns the containers' requests for all resources, ignoring Pod-level requests.
func OtherRequests(pod *v1.Pod) map[string]int64 {
	all := map[string]int64{}
	for name, quantity := range helper.PodRequests(pod, helper.PodResourcesOptions{SkipPodLevelResources: true}) {
		all[string(name)] = AmountOf(name, quantity)
	}
	return all
}

// podImages returns the image of each container and image volume, named as in a node's status.
func podImages(pod *v1.Pod) []string {
	var names []string
	for _, containers := range [][]v1.Container{pod.Spec.InitContainers, pod.Spec.Containers} {
		for i := range containers {
			names = append(names, normalizeImageName(containers[i].Image))
		}
	}
	for i := range pod.Spec.Volumes {
		if image := pod.Spec.Volumes[i].Image; image != nil {
			names = append(names, normalizeImageName(image.Reference))
		}
	}
	return names
}

// normalizeImageName appends ":latest" to a name without a tag.
func normalizeImageName(name string) string {
	if strings.LastIndex(name, ":") <= strings.LastIndex(name, "/") {
		return name + ":latest"
	}
	return name
}
