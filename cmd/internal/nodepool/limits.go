package nodepool

import (
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	resourcehelpers "k8s.io/component-helpers/resource"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
)

// Limits returns the limits of the pool, and how much of them is in use, including by the nodes that Karpenter is
// still launching. The replicas of a static pool count as a limit on nodes. It fails if the NodePool is malformed.
func (p *Pool) Limits() (limits, inUse corev1.ResourceList, err error) {
	inUse = capacityOf(p.nodes)
	maps.Copy(inUse, p.reported)
	return p.limits, inUse, p.err
}

// exhaustedLimit returns a resource whose limit leaves no room for a node for the Pod, or "". A node that is still
// starting does not count, because it may be the one that the Pod waits for.
func (p *Pool) exhaustedLimit(pod *corev1.Pod) corev1.ResourceName {
	requests := resourcehelpers.PodRequests(pod, resourcehelpers.PodResourcesOptions{})
	for _, name := range slices.Sorted(maps.Keys(p.limits)) {
		amount := func(list corev1.ResourceList) float64 { return list.Name(name, "").AsApproximateFloat64() }
		left := amount(p.limits) - amount(p.settled)
		everyNodeHasIt := name == corev1.ResourceCPU || name == corev1.ResourceMemory || name == surge.Nodes
		if left < amount(requests) || left == 0 && everyNodeHasIt {
			return name
		}
	}
	return ""
}

func (p *Pool) readLimits(stored *unstructured.Unstructured) (err error) {
	if p.limits, err = readResources(stored, "spec", "limits"); err != nil {
		return err
	}
	if p.reported, err = readResources(stored, "status", "resources"); err != nil {
		return err
	}

	if replicas := p.object.Spec.Replicas; replicas != nil {
		if limit, isSet := p.limits[surge.Nodes]; !isSet || limit.Value() > *replicas {
			p.limits[surge.Nodes] = *resource.NewQuantity(*replicas, resource.DecimalSI)
		}
	}

	p.settled = capacityOf(slices.DeleteFunc(slices.Clone(p.nodes), func(node *corev1.Node) bool {
		return node.DeletionTimestamp != nil || p.isStarting(node)
	}))
	return nil
}

func (p *Pool) isStarting(node *corev1.Node) bool {
	isUninitialized := node.Labels["karpenter.sh/registered"] == "true" && node.Labels["karpenter.sh/initialized"] != "true"
	return isUninitialized || slices.ContainsFunc(node.Spec.Taints, p.isStartupTaint)
}

// capacityOf adds up the capacity of nodes, and counts them.
func capacityOf(nodes []*corev1.Node) corev1.ResourceList {
	total := corev1.ResourceList{surge.Nodes: *resource.NewQuantity(int64(len(nodes)), resource.DecimalSI)}
	for _, node := range nodes {
		capacity := node.Status.Capacity
		if len(capacity) == 0 { // a Node from a file may lack it
			capacity = node.Status.Allocatable
		}
		for name, amount := range capacity {
			sum := total[name]
			sum.Add(amount)
			total[name] = sum
		}
	}
	return total
}

func readResources(stored *unstructured.Unstructured, section, field string) (corev1.ResourceList, error) {
	value, _, _ := unstructured.NestedFieldNoCopy(stored.Object, section, field) // nil if it is missing
	found, isMap := value.(map[string]any)
	if value != nil && !isMap {
		return nil, fmt.Errorf("%s.%s is not a map", section, field)
	}

	list := corev1.ResourceList{}
	for name, amount := range found {
		quantity, err := resource.ParseQuantity(fmt.Sprint(amount))
		if err != nil {
			return nil, fmt.Errorf("%s.%s %v: %w", field, name, amount, err)
		}
		list[corev1.ResourceName(name)] = quantity
	}
	return list, nil
}
