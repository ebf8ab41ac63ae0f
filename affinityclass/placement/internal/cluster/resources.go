package cluster

import (
	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// Resources holds amounts by resource. The resources that every node has are stored inline to avoid
// a map lookup.
type Resources struct {
	fixed [podinfo.FixedResources]int64 // cpu, memory and ephemeral-storage, indexed by Resource.Number
	more  map[string]int64              // all other resources, by name; may be nil
}

func resourcesOf(list []podinfo.ResourceAmount) Resources {
	var r Resources
	for _, one := range list {
		r.addAmount(one.Resource, one.Amount)
	}
	return r
}

// Of returns the amount of one resource.
func (r *Resources) Of(resource podinfo.Resource) int64 {
	if resource.Number < podinfo.FixedResources {
		return r.fixed[resource.Number]
	}
	return r.more[resource.Name]
}

// addAmount adds to one resource. Entries that reach zero are deleted, because Pod authors can
// invent any number of resource names.
func (r *Resources) addAmount(resource podinfo.Resource, amount int64) {
	if resource.Number < podinfo.FixedResources {
		r.fixed[resource.Number] += amount
		return
	}

	if r.more == nil {
		r.more = map[string]int64{}
	}
	r.more[resource.Name] += amount
	if r.more[resource.Name] == 0 {
		delete(r.more, resource.Name)
	}
}

// list returns the amount of every resource.
func (r *Resources) list() []podinfo.ResourceAmount {
	var all []podinfo.ResourceAmount
	// The names are in the order of r.fixed.
	for i, name := range []v1.ResourceName{v1.ResourceCPU, v1.ResourceMemory, v1.ResourceEphemeralStorage} {
		all = append(all, podinfo.ResourceAmount{Resource: podinfo.ResourceOf(string(name)), Amount: r.fixed[i]})
	}
	for name, amount := range r.more {
		all = append(all, podinfo.ResourceAmount{Resource: podinfo.ResourceOf(name), Amount: amount})
	}
	return all
}

// Load is the resource usage of one scheduled Pod, or the sum for several.
type Load struct {
	Count int64 // number of Pods
	Resources
	NonZero podinfo.NonZero // requests as counted for scoring
	Pinned  int64           // whole CPUs pinned by Machines
}

// add adds others, multiplied by times, to l. A negative times subtracts.
func (l *Load) add(others *Load, times int64) {
	l.Count += times * others.Count
	l.NonZero = l.NonZero.Plus(others.NonZero, times)
	l.Pinned += times * others.Pinned
	for i, amount := range others.fixed {
		l.fixed[i] += times * amount
	}
	for name, amount := range others.more {
		l.addAmount(podinfo.ResourceOf(name), times*amount)
	}
}
