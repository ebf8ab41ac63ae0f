package placement

import (
	"iter"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// Amounts are quantities as kube-scheduler counts them on nodes: each in the
// resource's own unit, cpu in thousandths. Resources that it does not count are
// never among them, nor is the number of Pods.
type Amounts map[v1.ResourceName]int64

// Add adds others to them.
func (a Amounts) Add(more Amounts) {
	for name, amount := range more {
		a[name] += amount
	}
}

// Requests is what a Pod will ask when it is created again: init and sidecar
// containers, overhead and Pod-level requests. Zero requests are left out.
// Source: PodRequests of k8s.io/component-helpers/resource.
func Requests(pod *v1.Pod) Amounts { return amountsOf(podinfo.PodRequests(pod, podinfo.Requested())) }

// InUse is what a Pod that has a node takes of it, a resize under way included.
func InUse(pod *v1.Pod) Amounts { return amountsOf(podinfo.PodRequests(pod, podinfo.InUse())) }

// Takes is InUse without a map, for who goes through all Pods of a cluster.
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

// Allocatable is what a node has for Pods.
func Allocatable(node *v1.Node) Amounts { return Counted(node.Status.Allocatable) }

// Counted are the resources of a list that kube-scheduler counts.
func Counted(list v1.ResourceList) Amounts {
	all := make(Amounts, len(list))
	for _, n := range podinfo.AmountsOf(list) {
		if name := v1.ResourceName(n.Name); podinfo.Counted(name) {
			all[name] = n.Amount
		}
	}
	return all
}

// List is the amounts as quantities in canonical form.
func (a Amounts) List() v1.ResourceList {
	list := make(v1.ResourceList, len(a))
	for name, amount := range a {
		list[name] = Quantity(name, amount)
	}
	return list
}

// Quantity is an amount in the form Kubernetes writes it: cpu in cores or
// thousandths, bytes in powers of two where they are round.
func Quantity(name v1.ResourceName, amount int64) resource.Quantity {
	parsed, err := resource.ParseQuantity(podinfo.Quantity(string(name), amount))
	if err != nil { // which what is formatted here never is
		return *resource.NewQuantity(amount, resource.DecimalSI)
	}
	return parsed
}
