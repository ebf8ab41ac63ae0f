package podinfo

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	v1 "k8s.io/api/core/v1"
	quantity "k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/component-helpers/resource"
)

// This file computes the resource requests of a Pod as kube-scheduler counts them.

// Array indexes of the resources that every node has. FixedResources is their count.
const (
	CPU = iota
	memory
	ephemeral
	FixedResources
)

// Resource identifies a resource. Number is its array index, or FixedResources if it must be looked
// up by name.
type Resource struct {
	Name   string
	Number int
}

// ResourceOf returns the Resource with the given name.
func ResourceOf(name string) Resource {
	switch v1.ResourceName(name) {
	case v1.ResourceCPU:
		return Resource{name, CPU}
	case v1.ResourceMemory:
		return Resource{name, memory}
	case v1.ResourceEphemeralStorage:
		return Resource{name, ephemeral}
	default:
		return Resource{name, FixedResources}
	}
}

// ResourceAmount is an amount of one resource.
type ResourceAmount struct {
	Resource
	Amount int64
}

// AmountsOf converts a resource list to amounts, sorted by name.
func AmountsOf(list v1.ResourceList) []ResourceAmount {
	all := make([]ResourceAmount, 0, len(list))
	for _, name := range slices.Sorted(maps.Keys(list)) {
		all = append(all, ResourceAmount{ResourceOf(string(name)), AmountOf(name, list[name])})
	}
	return all
}

// PodRequests returns a Pod's non-zero requests as Kubernetes computes them, including init and
// sidecar containers, overhead and Pod-level requests. The order is cpu, memory, ephemeral-storage,
// and then the rest by name.
func PodRequests(pod *v1.Pod, options resource.PodResourcesOptions) []ResourceAmount {
	needs := slices.DeleteFunc(AmountsOf(resource.PodRequests(pod, options)), func(n ResourceAmount) bool {
		// kube-scheduler's own arithmetic overflows, so it may have given such a Pod a node. It then counts nothing for it.
		hasOverflowed := n.Amount == maxAmount && options.UseStatusResources
		return n.Amount == 0 || hasOverflowed || !Counted(v1.ResourceName(n.Name))
	})
	slices.SortStableFunc(needs, func(a, b ResourceAmount) int { return cmp.Compare(a.Number, b.Number) })
	return needs
}

// Requested returns the options for computing the requests of a new Pod.
func Requested() resource.PodResourcesOptions { return resource.PodResourcesOptions{} }

// InUse returns the options for a scheduled Pod. They include resources that a resize has not
// released yet.
func InUse() resource.PodResourcesOptions {
	return resource.PodResourcesOptions{
		UseStatusResources: true,
		InPlacePodLevelResourcesVerticalScalingEnabled: true,
	}
}

// Counted reports whether kube-scheduler accounts for a resource on nodes: cpu, memory,
// ephemeral-storage, huge pages, attachable volumes and names with a domain. It ignores other
// names, such as storage.
func Counted(name v1.ResourceName) bool {
	text := string(name)
	if ResourceOf(text).Number < FixedResources {
		return true
	}

	isExtended := strings.Contains(text, "/") && !strings.HasPrefix(text, v1.DefaultResourceRequestsPrefix)
	return isExtended || strings.HasPrefix(text, v1.ResourceHugePagesPrefix) || strings.HasPrefix(text, v1.ResourceAttachableVolumesPrefix)
}

// maxAmount is more than any node has, and leaves room in an int64 for sums.
const maxAmount = 1e17

// AmountOf converts a quantity to kube-scheduler's units: millicores for cpu, including its quota
// names, and base units otherwise. A larger amount than maxAmount could overflow, and counts as maxAmount.
func AmountOf(name v1.ResourceName, q quantity.Quantity) int64 {
	scale := quantity.Scale(0)
	if name == v1.ResourceCPU || name == v1.ResourceRequestsCPU || name == v1.ResourceLimitsCPU {
		scale = quantity.Milli
	}

	if math.Abs(q.AsApproximateFloat64()) >= maxAmount*math.Pow10(int(scale)) {
		return int64(q.Sign()) * maxAmount
	}
	return q.ScaledValue(scale)
}

// Quantity formats an amount as Kubernetes does: cores or millicores for cpu, and binary suffixes
// for bytes where they are exact.
func Quantity(name string, amount int64) string {
	switch name {
	case "cpu", "requests.cpu", "limits.cpu":
		return quantity.NewMilliQuantity(amount, quantity.DecimalSI).String()
	case "memory", "ephemeral-storage", "requests.memory", "limits.memory", "requests.storage":
		return quantity.NewQuantity(amount, quantity.BinarySI).String()
	default:
		return strconv.FormatInt(amount, 10)
	}
}
