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
// container without a request counts as a small default. The constants CPU and memory are its indexes.
type NonZero [2]int64

// The defaults for a container without a request.
// Source: DefaultMilliCPURequest and DefaultMemoryRequest of kube-scheduler's package util, v1.37.2.
const (
	defaultCPU    = 100
	defaultMemory = 200 * 1024 * 1024
)

// NonZeroRequests returns a scheduled Pod's requests for scoring. If the Pod has Pod-level
// requests, defaults apply only to resources that nothing in the Pod requests.
// Source: CalculateResource of kube-scheduler's framework, v1.37.2.
func NonZeroRequests(pod *v1.Pod, options helper.PodResourcesOptions) NonZero {
	hasPodLevelRequests := helper.IsPodLevelRequestsSet(pod)
	// The simple case does not need helper.PodRequests, which uses much more memory.
	if !hasPodLevelRequests && !options.UseStatusResources {
		return ContainerRequests(pod)
	}

	defaults := v1.ResourceList{
		v1.ResourceCPU:    *resource.NewMilliQuantity(defaultCPU, resource.DecimalSI),
		v1.ResourceMemory: *resource.NewQuantity(defaultMemory, resource.DecimalSI),
	}
	if hasPodLevelRequests {
		// This first pass, without defaults, finds the resources that the Pod or a container requests.
		for name := range helper.PodRequests(pod, options) {
			delete(defaults, name)
		}
	}
	options.NonMissingContainerRequests = defaults

	requests := helper.PodRequests(pod, options)
	return NonZero{AmountOf(v1.ResourceCPU, requests[v1.ResourceCPU]), AmountOf(v1.ResourceMemory, requests[v1.ResourceMemory])}
}

// InUseOf returns a scheduled Pod's requests for filtering and for scoring. If every container
// requests cpu and memory, no default applies. The requests for scoring are then copied from those for filtering,
// which halves the cost of the snapshot's SetPod.
func InUseOf(pod *v1.Pod) ([]ResourceAmount, NonZero) {
	needs := PodRequests(pod, InUse())
	lacksRequest := func(c v1.Container) bool {
		_, cpu := c.Resources.Requests[v1.ResourceCPU]
		_, memory := c.Resources.Requests[v1.ResourceMemory]
		return !cpu || !memory
	}
	if slices.ContainsFunc(pod.Spec.Containers, lacksRequest) || slices.ContainsFunc(pod.Spec.InitContainers, lacksRequest) {
		return needs, NonZeroRequests(pod, InUse())
	}

	var nonZero NonZero
	for _, need := range needs {
		if need.Number == CPU || need.Number == memory {
			nonZero[need.Number] = need.Amount
		}
	}
	return needs, nonZero
}

// ContainerRequests returns the scoring requests of a Pod being placed, ignoring Pod-level
// requests. It does not call the library, which copies each container's requests and would exceed a
// preview's memory limit for a Pod with a thousand containers.
// Source: AggregateContainerRequests of k8s.io/component-helpers/resource, v0.37.2.
func ContainerRequests(pod *v1.Pod) NonZero {
	// Each init container runs next to the sidecars that started before it.
	var sidecars, initPeak NonZero
	for i := range pod.Spec.InitContainers {
		c := &pod.Spec.InitContainers[i]
		whileStarting := sidecars.Plus(requestsWithDefaults(c), 1)
		initPeak = largerOfEach(initPeak, whileStarting)
		if c.RestartPolicy != nil && *c.RestartPolicy == v1.ContainerRestartPolicyAlways {
			sidecars = whileStarting
		}
	}

	running := sidecars
	for i := range pod.Spec.Containers {
		running = running.Plus(requestsWithDefaults(&pod.Spec.Containers[i]), 1)
	}

	overhead := cpuAndMemory(pod.Spec.Overhead, NonZero{})
	return largerOfEach(initPeak, running).Plus(overhead, 1)
}

// largerOfEach returns the larger cpu and the larger memory of a and b.
func largerOfEach(a, b NonZero) NonZero {
	return NonZero{max(a[CPU], b[CPU]), max(a[memory], b[memory])}
}

// Plus returns n + times*other. A times of 1 adds other, and -1 subtracts it.
func (n NonZero) Plus(other NonZero, times int64) NonZero {
	return NonZero{n[CPU] + times*other[CPU], n[memory] + times*other[memory]}
}

func requestsWithDefaults(c *v1.Container) NonZero {
	return cpuAndMemory(c.Resources.Requests, NonZero{defaultCPU, defaultMemory})
}

// cpuAndMemory returns the cpu and memory in list, using defaults for those that are not set.
func cpuAndMemory(list v1.ResourceList, defaults NonZero) NonZero {
	amounts := defaults
	for i, name := range []v1.ResourceName{v1.ResourceCPU, v1.ResourceMemory} {
		if quantity, ok := list[name]; ok {
			amounts[i] = AmountOf(name, quantity)
		}
	}
	return amounts
}

// OtherRequests returns the containers' requests for all resources, ignoring Pod-level requests. It
// applies no defaults, so use it for the resources other than cpu and memory, and ContainerRequests for those two.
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
// Source: normalizedImageName of kube-scheduler's plugin imagelocality, v1.37.2.
func normalizeImageName(name string) string {
	// A colon before the last slash belongs to the port of the registry.
	if strings.LastIndex(name, ":") <= strings.LastIndex(name, "/") {
		return name + ":latest"
	}
	return name
}
