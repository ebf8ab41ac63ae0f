package podinfo

import (
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"

	"github.com/cozystack/affinityclass/affinityclass/podmodel"
)

// This file lists the scheduling features of a Pod that placement predictions do not take into
// account.

// The names of unmodelled features that other code refers to.
const (
	// Allocation is device allocation for extended resources, which only kube-scheduler performs.
	Allocation = "DRA allocation"
	// Preemption can only add candidates, so it matters only for a Pod that has none.
	Preemption = "preemption"
	// Eviction applies when a node has a NoExecute taint that the Pod tolerates for a limited time.
	Eviction = "eviction by NoExecute"
	// runtimeOverhead applies to a new Pod whose admission was not modelled.
	runtimeOverhead = "overhead of runtime class"
)

// unmodelledFeatures returns the features that the Pod uses and no stage evaluates.
func unmodelledFeatures(object *v1.Pod) []string {
	spec := &object.Spec
	hasPositivePriority := spec.Priority != nil && *spec.Priority > 0
	isNew := object.UID == "" // a stored Pod already has the overhead of its RuntimeClass
	requests := PodRequests(object, Requested())
	uses := map[string]bool{
		Allocation:         slices.ContainsFunc(requests, isDeviceClassResource),
		"scheduling gates": len(spec.SchedulingGates) > 0,
		Preemption:         spec.PriorityClassName != "" || hasPositivePriority,
		runtimeOverhead:    spec.RuntimeClassName != nil && spec.Overhead == nil && isNew,
		Eviction:           slices.ContainsFunc(spec.Tolerations, Expires),
	}

	// Start with the features that package podmodel reports.
	names := podmodel.Unmodelled(spec)
	for name, used := range uses {
		if used {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// isDeviceClassResource reports whether a resource name refers to a DeviceClass.
func isDeviceClassResource(n ResourceAmount) bool {
	return strings.HasPrefix(n.Name, resourcev1.ResourceDeviceClassPrefix)
}

// Expires reports whether a toleration has a time limit. It ignores the two that the API server
// adds to every Pod.
func Expires(t v1.Toleration) bool {
	defaulted := t.Key == v1.TaintNodeNotReady || t.Key == v1.TaintNodeUnreachable
	return t.TolerationSeconds != nil && !defaulted
}
