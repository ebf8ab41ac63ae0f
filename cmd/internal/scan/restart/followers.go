package restart

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file matters only when a scan predicts a change of Nodes. The scan then tests the next rollouts of all workloads that
// can use those nodes. The rollout of a leader can leave no node for a follower, whose required Pod affinity selects it. For
// example, all new Pods of the leader may go to one zone. The change is the cause only if it makes that more likely.

// stallRisk says whether the rollouts of its leaders leave a follower without a node.
type stallRisk int

const (
	neverStalls stallRisk = iota
	mayStall              // in some orders of events
	alwaysStalls
)

// checkFollowers finds the followers whose leaders put them at the same risk on the nodes before the change. Such a follower
// gets the result of restarting alone, as in the scan before the change. results has one entry for each of r.plans, and is
// edited in place.
func (r *run) checkFollowers(results []placement.RestartResult) {
	if !r.planner.changesNodes() || !r.cluster.IsAfterChange() {
		return
	}

	var groups [][]int
	for i, p := range r.plans {
		if p.trigger != Follows || lacksOnlyRoom(&results[i]) {
			continue
		}
		if group := r.withLeaders(i); !slices.ContainsFunc(group, r.mustRestart) {
			groups = append(groups, group)
		}
	}
	if len(groups) == 0 {
		return
	}

	before := r.stallRisksBeforeChange(groups)
	for at, group := range groups {
		if follower := group[0]; before[at] != neverStalls && r.stallRiskOf(group) <= before[at] {
			results[follower] = r.simulate(r.inputs[follower])[0]
		}
	}
}

// withLeaders returns the index of a plan, followed by those of the plans that it follows, directly or through others.
func (r *run) withLeaders(follower int) []int {
	group := []int{follower}
	for next := 0; next < len(group); next++ {
		follows := affinityOf(r.plans[group[next]].workload)
		for i, p := range r.plans {
			if !p.isProbe() && follows(p.workload) && !slices.Contains(group, i) {
				group = append(group, i)
			}
		}
	}
	return group
}

// mustRestart reports whether a plan has a reason of its own to replace Pods, such as an edit or an eviction.
func (r *run) mustRestart(index int) bool {
	p := r.plans[index]
	if p.trigger == Follows {
		return slices.ContainsFunc(p.steps, r.planner.isEvicted)
	}
	return !r.planner.isOptional(p)
}

// stallRiskOf restarts the plans of withLeaders together, and returns the risk for the first.
func (r *run) stallRiskOf(group []int) stallRisk {
	inputs := make([]placement.Restart, len(group))
	for at, i := range group {
		inputs[at] = r.inputs[i]
		inputs[at].Detail = placement.NoResult
	}
	inputs[0].Detail = placement.WithoutExceeds

	switch result := r.simulate(inputs...)[0]; {
	case lacksOnlyRoom(&result):
		return neverStalls
	case result.Reasons == nil:
		return mayStall
	}
	return alwaysStalls
}

// stallRisksBeforeChange returns the risk of each group on the nodes before the change. It puts those into the placement
// snapshot for the duration of the call.
func (r *run) stallRisksBeforeChange(groups [][]int) (risks []stallRisk) {
	r.setNodes(func(node inventory.NodeChange) (from, to *corev1.Node) { return node.After, node.Before })
	defer r.setNodes(func(node inventory.NodeChange) (from, to *corev1.Node) { return node.Before, node.After })

	for _, group := range groups {
		risks = append(risks, r.stallRiskOf(group))
	}
	return risks
}

// setNodes replaces one version of each changed Node in the placement snapshot with another. A version is nil if the node
// does not exist.
func (r *run) setNodes(versions func(inventory.NodeChange) (from, to *corev1.Node)) {
	snapshot := r.cluster.State.Placement()
	for _, node := range r.cluster.Change.Nodes {
		switch from, to := versions(node); {
		case to != nil:
			snapshot.SetNode(to)
		case from != nil:
			snapshot.RemoveNode(from.Name)
		}
	}
}
