package surge

import (
	"fmt"
	"strings"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// This file explains why a node that already runs workloads can still fit a placeholder Pod that is
// meant to reserve a whole node.

// Common reasons why a node that already runs workloads fits a whole-node placeholder.
const (
	LargerHost      = "larger host"
	LighterOverhead = "less DaemonSet overhead"
	WeightlessPods  = "Pods that request neither cpu nor memory"
)

// Residual is one such reason for one node. Name is one of the constants above.
type Residual struct {
	Host, Name, Detail string
}

// findResiduals explains why occupied nodes fit the whole-node placeholder, by comparing each with the
// candidate, which is the node to be drained.
func (a *auditor) findResiduals() []Residual {
	candidateOverhead := nodeOverhead(a.candidate.Pods)
	candidateAllocatable := placement.Allocatable(a.candidate.Node)
	fitting := a.report.WholeNode.Absorb // the names of the nodes that fit the placeholder
	occupancies := a.occupancies(fitting)

	var found []Residual
	for _, name := range fitting {
		node, occupied := a.Survey.nodes[name], occupancies[name]
		if node == nil || occupied.workload == 0 {
			continue
		}

		var larger, lighter []string
		allocatable := placement.Allocatable(node)
		for _, resource := range wholeNodeResources() {
			format := func(amounts placement.Amounts) string { return formatQuantity(resource, amounts[resource]) }
			if allocatable[resource] > candidateAllocatable[resource] {
				larger = append(larger, fmt.Sprintf("%s %s, the candidate has %s", resource, format(allocatable), format(candidateAllocatable)))
			}
			if occupied.overhead[resource] < candidateOverhead[resource] {
				lighter = append(lighter, fmt.Sprintf("DaemonSets and static Pods request %s of %s, on the candidate %s",
					format(occupied.overhead), resource, format(candidateOverhead)))
			}
		}

		if len(larger) > 0 {
			found = append(found, Residual{name, LargerHost, strings.Join(larger, "; ")})
		}
		if len(lighter) > 0 {
			found = append(found, Residual{name, LighterOverhead, strings.Join(lighter, "; ")})
		}
		if len(occupied.weightless) > 0 {
			found = append(found, Residual{name, WeightlessPods, formatPodList(occupied.weightless)})
		}
	}
	return found
}

// occupancy summarizes the Pods on a node.
type occupancy struct {
	overhead   placement.Amounts      // cpu and memory requests of DaemonSet and static Pods
	workload   int                    // number of other Pods
	weightless []types.NamespacedName // those other Pods that request neither cpu nor memory
}

// occupancies returns the occupancy of each node. An existing placeholder does not count as a
// workload.
func (a *auditor) occupancies(nodes []string) map[string]*occupancy {
	found := map[string]*occupancy{}
	for _, node := range nodes {
		found[node] = &occupancy{overhead: placement.Amounts{}}
	}

	for r := range a.Snapshot.Residents(nodes) {
		node := found[r.Node]
		isEarlierPlaceholder := r.Pod == a.report.Earlier
		switch {
		case a.Survey.pods[r.Pod].nodeLocal:
			node.overhead[v1.ResourceCPU] += r.CPU
			node.overhead[v1.ResourceMemory] += r.Memory
		case !isEarlierPlaceholder:
			node.workload++
			if r.CPU == 0 && r.Memory == 0 {
				node.weightless = append(node.weightless, r.Pod)
			}
		}
	}
	return found
}

const maxShownPods = 5 // limits the Pods named in a Residual

// formatPodList returns the first few Pods by name and a count of the rest.
func formatPodList(pods []types.NamespacedName) string {
	var names []string
	for _, key := range sortKeys(pods) {
		names = append(names, key.String())
	}
	return bounded.JoinTruncated(names, maxShownPods, len(names))
}
