package placement

import (
	"iter"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// Amounts maps resources to quantities in kube-scheduler's units: millicores for cpu and base units
// otherwise. It contains neither the Pod count nor resources that kube-scheduler ignores.
type Amounts map[v1.ResourceName]int64

// Add adds more to a.
func (a Amounts) Add(more Amounts) {
	for name, amount := range more {
		a[name] += amount
	}
}

// Requests returns what a Pod would request if it were recreated, including init and sidecar
// containers, overhead and Pod-level requests. Zero requests are omitted.
// Source: PodRequests of k8s.io/component-helpers/resource, v0.37.2.
func Requests(pod *v1.Pod) Amounts { return amountsOf(podinfo.PodRequests(pod, podinfo.Requested())) }

// InUse returns what a scheduled Pod occupies on its node, including a resize in progress.
func InUse(pod *v1.Pod) Amounts { return amountsOf(podinfo.PodRequests(pod, podinfo.InUse())) }

// Takes is like InUse but returns an iterator instead of a map.
func Takes(pod *v1.Pod) iter.Seq2[v1.ResourceName, int64] {
	return func(yield func(v1.ResourceName, int64) bool) {
		for _, n := range podinfo.PodRequests(pod, podinfo.InUse()) {
			if !yield(v1.ResourceName(n.Name), n.Amount) {
				return
			}
		}
	}
}

func amountsOf(needs []podinfo.ResourceAmount) Amounts {
	all := make(Amounts, len(needs))
	for _, n := range needs {
		all[v1.ResourceName(n.Name)] = n.Amount
	}
	return all
}

// Allocatable returns the node's allocatable resources.
func Allocatable(node *v1.Node) Amounts { return Counted(node.Status.Allocatable) }

// Counted returns the resources in list that kube-scheduler counts.
func Counted(list v1.ResourceList) Amounts {
	all := make(Amounts, len(list))
	for _, n := range podinfo.AmountsOf(list) {
		if name := v1.ResourceName(n.Name); podinfo.Counted(name) {
			all[name] = n.Amount
		}
	}
	return all
}

// List converts the amounts to quantities in canonical form.
func (a Amounts) List() v1.ResourceList {
	list := make(v1.ResourceList, len(a))
	for name, amount := range a {
		list[name] = Quantity(name, amount)
	}
	return list
}

// Quantity converts an amount to a quantity in its usual form: cores or millicores for cpu, and
// binary suffixes for bytes where they are exact.
func Quantity(name v1.ResourceName, amount int64) resource.Quantity {
	parsed, err := resource.ParseQuantity(podinfo.Quantity(string(name), amount))
	if err != nil { // unreachable: podinfo.Quantity always returns a valid quantity
		return *resource.NewQuantity(amount, resource.DecimalSI)
	}
	return parsed
}
