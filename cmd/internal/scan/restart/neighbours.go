package restart

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file relates the workloads that can use the same nodes, in any namespace. They are neighbours. A newcomer is a
// workload that the policy or a change sends to other nodes, where it may take the capacity that a neighbour needs.
//
// Running neighbours are not restarted in the simulation. That would cost as much as scheduling the whole pool again,
// and would blame the newcomer for what their restarts do to each other. A rollout that may stop an old Pod first
// reuses that Pod's capacity. Any other rollout needs room for one more Pod, so only that surge Pod is tested.
// An ephemeral volume is not reused, so a neighbour that has one is tested with all its Pods.
//
// A newcomer is also its own neighbour. While it moves, its old Pods are on other nodes and take no capacity from the new
// ones. At its next rollout, old and new Pods share the same nodes.
//
// Each workload is represented by its plan, which lists the Pods that its restart deletes and creates.

// withOtherNamespaces returns the workloads of the scan together with those outside it. They are sorted by namespace,
// so that their order does not depend on which namespaces are scanned.
func withOtherNamespaces(scanned, others *admit.Admission) *admit.Admission {
	all := *scanned
	all.Workloads = slices.Concat(scanned.Workloads, others.Workloads)
	slices.SortStableFunc(all.Workloads, func(a, b *admit.Workload) int { return cmp.Compare(a.Object.Namespace, b.Object.Namespace) })
	return &all
}

func (r *run) isScanned(p *plan) bool { return r.cluster.Includes(p.workload.Object.Namespace) }

// isNewcomer reports whether the policy or the predicted change sends the Pods of a plan to other nodes.
func (p planner) isNewcomer(candidate *plan) bool {
	w := candidate.workload
	switch {
	case candidate.isProbe():
		return false
	case candidate.trigger == Moves || candidate.trigger == Follows || w.HasPodOutside() || w.IsEdited:
		return true
	case !p.Cluster.IsAfterChange():
		return false
	}

	if isAppliedFromFile := p.Cluster.IsUnsaved(w.Object); isAppliedFromFile {
		return true
	}
	return slices.ContainsFunc(candidate.steps, p.runsOnChangedNode) && p.nodesChangeFor(w)
}

// planNeighbours returns a plan for the surge Pod of each workload that shares nodes with a newcomer.
// It skips the workloads of the given plans, except the newcomers that leave their nodes or scale up.
func (r *run) planNeighbours(plans []*plan) (neighbours []*plan) {
	if !slices.ContainsFunc(plans, r.planner.isNewcomer) || r.cluster.InServer { // the server does not check free capacity
		return nil
	}

	planOf := map[*admit.Workload]*plan{}
	for _, p := range plans {
		planOf[p.workload] = p
	}

	for _, w := range r.Admitted.Workloads {
		move := planOf[w]
		needsSurge := w.RollsOut() && w.Status().Strategy.MaxUnavailable == 0
		needsVolumes := move == nil && w.RollsOut() && slices.ContainsFunc(w.Template().FullSpec.Volumes, isEphemeral)
		staysAsItIs := move == nil && w.HasPods()
		takesRoom := move != nil && (r.leavesNodes(move) || r.scalesUp(move))
		needsExtraRoom := needsSurge || needsVolumes
		isCandidate := staysAsItIs || takesRoom
		if !needsExtraRoom || !isCandidate {
			continue
		}

		p := r.planner.planRollout(w, Neighbour, everyPod)
		p.steps = filter(p.steps, step.createsPod)
		if w.Kind != inventory.DaemonSet && !needsVolumes && len(p.steps) > 1 { // a DaemonSet surges on each of its nodes
			p.steps = slices.Clone(p.steps[:1])
		}
		if move != nil {
			p.startAfter(move)
		}
		neighbours = append(neighbours, p)
	}
	if len(neighbours) == 0 {
		return nil
	}

	index := r.nodes.index(filter(plans, r.planner.isNewcomer))
	return filter(neighbours, func(p *plan) bool { return index.findSharing(p) != nil })
}

func isEphemeral(v corev1.Volume) bool { return v.Ephemeral != nil }

// checkNextRollouts turns a safe move into a doubt about room if the rollout after it is not safe. That is no failure,
// because all the moved Pods run. results has one entry for each of r.plans, and is edited in place.
func (r *run) checkNextRollouts(results []placement.RestartResult) {
	for i, p := range r.plans {
		if p.precedingMove == nil {
			continue
		}

		next := results[i]
		results[i] = placement.RestartResult{} // the result of the move stands for the workload
		if next.Reasons == nil && !next.Displaced {
			continue
		}

		doubt := "it can move, but its next rollout needs room for one more Pod"
		if !r.leavesNodes(p.precedingMove) {
			doubt = "it can scale up, but its next rollout needs room for one more Pod"
		}
		if reason := cmp.Or(next.Reasons...); reason != nil {
			doubt += ": " + reason.Summary()
		}
		if move := slices.Index(r.plans, p.precedingMove); move >= 0 && isSafe(&results[move]) {
			results[move] = placement.RestartResult{Unknown: []string{doubt}, DependsOnRoom: true, RoomReason: cmp.Or(next.Reasons...)}
		}
	}
}

// selectRelated returns the plans of the scanned namespaces, and those that can affect them or be affected by them,
// directly or through other plans. The simulation has a limited number of trials, which the rest would use up.
func (r *run) selectRelated(plans []*plan) []*plan {
	isRelated := map[*plan]bool{}
	latest := filter(plans, r.isScanned)
	for _, p := range latest {
		isRelated[p] = true
	}

	isUnrelated := func(p *plan) bool { return !isRelated[p] }
	for len(latest) > 0 && slices.ContainsFunc(plans, isUnrelated) {
		index := r.nodes.index(latest)
		freesNode := func(each step) bool { return each.oldPodRuns() && index.hasNode(each.oldPod.Node) }
		namespaces := map[string]bool{} // the workloads of a namespace share its quotas
		for _, p := range latest {
			namespaces[p.workload.Object.Namespace] = true
		}

		found := filter(plans, func(p *plan) bool {
			if isRelated[p] {
				return false
			}
			sharesNodes := index.findSharing(p) != nil || slices.ContainsFunc(p.steps, freesNode)
			followsRelated := slices.ContainsFunc(p.leaders, func(leader *plan) bool { return isRelated[leader] })
			return sharesNodes || followsRelated || namespaces[p.workload.Object.Namespace]
		})
		for _, p := range latest {
			found = append(found, filter(p.leaders, isUnrelated)...)
		}

		for _, p := range found {
			isRelated[p] = true
		}
		latest = filter(found, func(p *plan) bool { return !p.isProbe() }) // a probe affects no other plan
	}
	return filter(plans, func(p *plan) bool { return isRelated[p] })
}

// recordThreats marks each workload whose restart may leave another one without a node. results has one entry for
// each of r.plans.
func (r *run) recordThreats(results []placement.RestartResult) {
	mark := func(threat, other *plan) {
		if other == nil || other.workload == threat.workload || !r.isScanned(threat) {
			return
		}
		result := r.predictionOf(threat.workload.Representative())
		result.Threatens = cmp.Or(result.Threatens, other.workload)
	}

	var threatened []*plan
	fails := map[*plan]bool{}
	for i, p := range r.plans {
		if !results[i].Displaced {
			continue
		}

		threatened = append(threatened, p)
		somePodFindsNoNode := results[i].Reasons != nil || results[i].StrandsVictims
		fails[p] = somePodFindsNoNode || !lacksOnlyRoom(&results[i])
		for _, rival := range results[i].Rivals {
			mark(r.plans[rival], p)
		}
		for _, leader := range p.leaders {
			mark(leader, p)
		}
	}
	if len(threatened) == 0 {
		return
	}

	// The engine names rivals only for a failure that is certain, so every newcomer that shares nodes with a threatened
	// workload counts too.
	all := r.nodes.index(threatened)
	unscanned := r.nodes.index(filter(threatened, func(p *plan) bool { return !r.isScanned(p) }))
	failing := r.nodes.index(filter(threatened, func(p *plan) bool { return !r.isScanned(p) && fails[p] }))
	for i, p := range r.plans {
		if !r.isScanned(p) || !r.planner.isNewcomer(p) {
			continue
		}
		mark(p, all.findSharing(p))

		// An adoption must not pass only because its report does not list the threatened workload.
		allPodsFit := results[i].Reasons == nil
		other := cmp.Or(failing.findSharing(p), unscanned.findSharing(p))
		if other != nil && allPodsFit && r.cluster.Adoption {
			result := r.predictionOf(p.workload.Representative())
			result.Displaces = other.workload
			result.DisplacedFails = fails[other]
		}
	}
}

// filter returns a new slice with the elements that keep selects.
func filter[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(each T) bool { return !keep(each) })
}
