package surge

import (
	"fmt"
	"strings"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// The ordinary situations in which an occupied host takes a whole node's worth.
const (
	LargerHost      = "larger host"
	LighterOverhead = "less DaemonSet overhead"
	WeightlessPods  = "Pods that request neither cpu nor memory"
)

// Residual is one such situation on one host.
type Residual struct {
	Host, Name, Detail string
}

// residuals names what lets the occupied hosts that could take a whole node's
// worth take it.
func (a *audit) residuals() []Residual {
	var found []Residual
	own := overhead(a.candidate.Pods)
	room := placement.Allocatable(a.candidate.Node)
	occupied := a.occupancies(a.report.WholeNode.Absorb)
	for _, name := range a.report.WholeNode.Absorb {
		node, there := a.Survey.nodes[name], occupied[name]
		if node == nil || there.workload == 0 {
			continue
		}
		var larger, lighter []string
		allocatable := placement.Allocatable(node)
		for _, of := range raised() {
			if here := allocatable[of]; here > room[of] {
				larger = append(larger, fmt.Sprintf("%s %s, the candidate has %s", of, quantity(of, here), quantity(of, room[of])))
			}
			if here := there.own[of]; here < own[of] {
				lighter = append(lighter, fmt.Sprintf("DaemonSets and static Pods request %s of %s, on the candidate %s", quantity(of, here), of, quantity(of, own[of])))
			}
		}
		if len(larger) > 0 {
			found = append(found, Residual{name, LargerHost, strings.Join(larger, "; ")})
		}
		if len(lighter) > 0 {
			found = append(found, Residual{name, LighterOverhead, strings.Join(lighter, "; ")})
		}
		if len(there.weightless) > 0 {
			found = append(found, Residual{name, WeightlessPods, some(there.weightless)})
		}
	}
	return found
}

// occupancy is what there is on a node.
type occupancy struct {
	own        placement.Amounts      // what the node runs by itself requests of what raised names
	workload   int                    // Pods that the node does not run by itself
	weightless []types.NamespacedName // of those, the ones that request neither cpu nor memory
}

// occupancies are those of some nodes. The placeholder that stands already is no workload.
func (a *audit) occupancies(nodes []string) map[string]*occupancy {
	found := map[string]*occupancy{}
	for _, node := range nodes {
		found[node] = &occupancy{own: placement.Amounts{}}
	}
	for r := range a.Snapshot.Residents(nodes) {
		switch on := found[r.Node]; {
		case a.Survey.pods[r.Pod].own:
			on.own[v1.ResourceCPU] += r.CPU
			on.own[v1.ResourceMemory] += r.Memory
		case r.Pod != a.standing:
			on.workload++
			if r.CPU == 0 && r.Memory == 0 {
				on.weightless = append(on.weightless, r.Pod)
			}
		}
	}
	return found
}

const shownPods = 5 // that a residual names

// some are the first of some Pods.
func some(pods []types.NamespacedName) string {
	var names []string
	for _, key := range sortKeys(pods) {
		names = append(names, key.String())
	}
	return bounded.Some(names, shownPods, len(names))
}
