package restart

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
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
// gets the result of restarting without its leaders. results has one entry for each of r.plans, and is edited in place.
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
		if follower := group[0]; before[at] != neverStalls && r.stallRiskOf(r.inputsOf(group)) <= before[at] {
			results[follower] = r.restartWithoutLeaders(group)
		}
	}
}

// restartWithoutLeaders returns the result for the first plan of withLeaders if its leaders stay on their nodes. It still
// competes with the other workloads that need new nodes, but must not rely on the room that they free.
func (r *run) restartWithoutLeaders(group []int) placement.RestartResult {
	inputs, planIndex := []placement.Restart{r.inputs[group[0]]}, []int{group[0]}
	if alone := r.simulate(inputs...)[0]; !isSafe(&alone) {
		return alone
	}

	for i, p := range r.plans {
		needsNewNodes := r.mustRestart(i) || p.trigger != Follows && r.planner.isNewcomer(p)
		if needsNewNodes && !p.isProbe() && !slices.Contains(group, i) {
			rival := r.inputs[i]
			rival.Detail = placement.NoResult
			inputs, planIndex = append(inputs, rival), append(planIndex, i)
		}
	}

	result := r.simulate(inputs...)[0]
	for i, rival := range result.Rivals { // the caller expects indexes into r.plans
		result.Rivals[i] = planIndex[rival]
	}
	return result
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

func (r *run) inputsOf(group []int) (inputs []placement.Restart) {
	for _, i := range group {
		inputs = append(inputs, r.inputs[i])
	}
	return inputs
}

// stallRiskOf restarts the plans of withLeaders together, and returns the risk for the first. It edits inputs.
func (r *run) stallRiskOf(inputs []placement.Restart) stallRisk {
	for i := range inputs {
		inputs[i].Detail = placement.NoResult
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
		risks = append(risks, r.stallRiskBeforeChange(group))
	}
	return risks
}

// stallRiskBeforeChange gives the new Pods the node constraints of the running ones. The change may edit a class together
// with the Nodes, and the Pods of the new class may fit none of the earlier nodes.
func (r *run) stallRiskBeforeChange(group []int) stallRisk {
	var inputs []placement.Restart
	for _, i := range group {
		input, err := r.inputOf(r.plans[i].onPresentNodes(), admit.WithPolicy)
		if err != nil {
			return neverStalls // nothing shows that the stall is older than the change
		}
		inputs = append(inputs, input)
	}
	return r.stallRiskOf(inputs)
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
