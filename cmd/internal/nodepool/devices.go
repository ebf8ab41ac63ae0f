package nodepool

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	resourcehelpers "k8s.io/component-helpers/resource"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
)

// missingDevice returns a device that the Pod requests and the pool is not known to supply, or "".
func (p *Pool) missingDevice(pod *corev1.Pod) corev1.ResourceName {
	requests := resourcehelpers.PodRequests(pod, resourcehelpers.PodResourcesOptions{})
	for _, name := range slices.Sorted(maps.Keys(requests)) {
		isIn := func(list corev1.ResourceList) bool { return !list.Name(name, "").IsZero() }
		_, isLimited := p.limits[name] // exhaustedLimit reports a limit of zero
		isSupplied := isLimited || isIn(p.settled) || isIn(p.reported)
		if isDevice(name) && isIn(requests) && !isSupplied && !p.isEmptyAndDedicated(pod) {
			return name
		}
	}
	return ""
}

// isEmptyAndDedicated reports whether the pool looks like a pool of devices that is scaled to zero. A starting node
// does not count, because it shows no devices yet.
func (p *Pool) isEmptyAndDedicated(pod *corev1.Pod) bool {
	isEmpty := p.settled.Name(surge.Nodes, "").IsZero()
	return isEmpty && (len(p.object.Spec.Template.Spec.Taints) > 0 || p.isChosenBy(pod))
}

// isDevice reports whether a resource is an extended one that ordinary machines lack.
func isDevice(name corev1.ResourceName) bool {
	isAWSAddress := name == "vpc.amazonaws.com/pod-eni" || name == "vpc.amazonaws.com/PrivateIPv4Address"
	return strings.Contains(string(name), "/") && !isAWSAddress
}
