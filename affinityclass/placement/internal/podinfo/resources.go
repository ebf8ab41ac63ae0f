package podinfo

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	v1 "k8s.io/api/core/v1"
	quantity "k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/component-helpers/resource"
)

// The first resources, which every node has, are numbered; others are told by name.
const (
	CPU = iota
	memory
	ephemeral
	FixedResources
)

// Resource is a resource by its name and its number, which others than the first share.
type Resource struct {
	Name   string
	Number int
}

// ResourceOf is the resource of a name.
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

// ResourceAmount is what a request asks of one resource.
type ResourceAmount struct {
	Resource
	Amount int64
}

// AmountsOf are those of a list, by name.
func AmountsOf(list v1.ResourceList) []ResourceAmount {
	all := make([]ResourceAmount, 0, len(list))
	for _, name := range slices.Sorted(maps.Keys(list)) {
		all = append(all, ResourceAmount{ResourceOf(string(name)), AmountOf(name, list[name])})
	}
	return all
}

// PodRequests is what a Pod asks as Kubernetes counts it: init and sidecar
// containers, overhead and Pod-level requests; first cpu, memory and
// ephemeral-storage, then the rest by name. Of a placed Pod the status counts too,
// which says what a resize has not given back yet.
func PodRequests(pod *v1.Pod, options resource.PodResourcesOptions) []ResourceAmount {
	if needs, plain := plainRequests(pod); plain && options.NonMissingContainerRequests == nil {
		return needs
	}
	return anyRequests(pod, options)
}

func anyRequests(pod *v1.Pod, options resource.PodResourcesOptions) []ResourceAmount {
	needs := slices.DeleteFunc(AmountsOf(resource.PodRequests(pod, options)), func(n ResourceAmount) bool {
		return n.Amount == 0 || !Counted(v1.ResourceName(n.Name))
	})
	slices.SortStableFunc(needs, func(a, b ResourceAmount) int { return cmp.Compare(a.Number, b.Number) })
	return needs
}

// Requested is the requests of a Pod as it is created.
func Requested() resource.PodResourcesOptions { return resource.PodResourcesOptions{} }

// InUse is the requests of a placed Pod, with what a resize has not given back yet.
func InUse() resource.PodResourcesOptions {
	return resource.PodResourcesOptions{
		UseStatusResources: true,
		InPlacePodLevelResourcesVerticalScalingEnabled: true,
	}
}

// Counted says whether kube-scheduler counts a resource on nodes: cpu, memory,
// ephemeral-storage, huge pages, attachable volumes and whatever has a domain.
// Other bare names (storage, say) are nobody's.
func Counted(name v1.ResourceName) bool {
	text := string(name)
	return ResourceOf(text).Number < FixedResources ||
		strings.Contains(text, "/") && !strings.HasPrefix(text, v1.DefaultResourceRequestsPrefix) ||
		strings.HasPrefix(text, v1.ResourceHugePagesPrefix) || strings.HasPrefix(text, v1.ResourceAttachableVolumesPrefix)
}

// AmountOf is a quantity as kube-scheduler counts it: in the resource's own unit, cpu in
// thousandths, whether it is requested of a node or of a quota.
func AmountOf(name v1.ResourceName, q quantity.Quantity) int64 {
	switch name {
	case v1.ResourceCPU, v1.ResourceRequestsCPU, v1.ResourceLimitsCPU:
		return q.MilliValue()
	default:
		return q.Value()
	}
}

// Quantity writes an amount as Kubernetes does: cpu in cores or thousandths,
// bytes in powers of two where they are round.
func Quantity(name string, amount int64) string {
	switch name {
	case "cpu", "requests.cpu", "limits.cpu":
		return quantity.NewMilliQuantity(amount, quantity.DecimalSI).String()
	case "memory", "ephemeral-storage", "requests.memory", "limits.memory":
		return quantity.NewQuantity(amount, quantity.BinarySI).String()
	default:
		return strconv.FormatInt(amount, 10)
	}
}
