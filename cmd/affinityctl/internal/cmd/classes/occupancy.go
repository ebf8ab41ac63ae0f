package classes

import (
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Occupancy describes the Pods on the nodes of a class, whatever their class and whether or not they are governed.
type Occupancy struct {
	Namespaces []Occupant `json:"namespaces"` // sorted by name
}

// Occupant adds up the unfinished Pods that one namespace has on the nodes of a class.
type Occupant struct {
	Namespace string            `json:"namespace"`
	Pods      int               `json:"pods"`
	Requests  map[string]string `json:"requests"` // by resource name
}

// occupancyOf returns nil unless the nodes and the Pods of all namespaces were read.
func occupancyOf(read *state.State, class *describe.Class) *Occupancy {
	if read.Unread(corev1.NamespaceAll, state.Node, state.Pod) != nil {
		return nil
	}

	pods := map[string]int{}
	requests := map[string]placement.Amounts{}
	for _, pod := range state.Objects[*corev1.Pod](read, state.Pod) {
		_, isOnClass := slices.BinarySearch(class.Nodes, pod.Spec.NodeName)
		isFinished := pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
		if !isOnClass || isFinished {
			continue
		}

		pods[pod.Namespace]++
		if requests[pod.Namespace] == nil {
			requests[pod.Namespace] = placement.Amounts{}
		}
		for name, amount := range placement.Takes(pod) {
			requests[pod.Namespace][name] += amount
		}
	}

	occupancy := &Occupancy{Namespaces: []Occupant{}}
	for _, name := range slices.Sorted(maps.Keys(pods)) {
		occupancy.Namespaces = append(occupancy.Namespaces, Occupant{Namespace: name, Pods: pods[name], Requests: output.Quantities(requests[name])})
	}
	return occupancy
}

// describe returns the section of a class's details. o may be nil.
func (o *Occupancy) describe() output.Entry {
	const title = "Pods on its nodes"
	switch {
	case o == nil:
		return output.Entry{Severity: output.Harmless, Heading: title + ": unknown without the nodes and the Pods of all namespaces"}
	case len(o.Namespaces) == 0:
		return output.Entry{Severity: output.Harmless, Heading: title + ": none"}
	}

	table := output.Entry{Severity: output.Harmless, Heading: title + ", with or without the class:", Header: []string{"NAMESPACE", "PODS", "REQUESTS"}}
	for _, each := range o.Namespaces {
		table.Rows = append(table.Rows, output.Row{Cells: []string{each.Namespace, fmt.Sprint(each.Pods), output.FormatQuantities(each.Requests, "none")}})
	}
	return table
}
