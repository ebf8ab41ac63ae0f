package restart

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
)

// This file decides whether the policy moves a workload, and whether the workload could stay where it is instead.
// A plan lists the Pods that the restart of one workload replaces, with one step for each Pod.

// moves reports whether the replacement of a Pod has other possible nodes, preferences or spread. A gained node counts
// too, because the scheduler prefers empty nodes, whose room other workloads may need.
func (p planner) moves(it *admit.Item) bool {
	if !p.GetsOtherConstraints(it) {
		return false
	}

	old, next := it.ExistingPod(), p.NextPodOf(it)
	restartsAnyway := p.getsNewTemplate(it) || it.Workload.HasPodOutside()
	if restartsAnyway || p.Cluster.UnreadNodes() != nil || !constraints.EqualSpread(old, next) {
		return true
	}

	// A change can edit a node and a class together, such as a taint and its toleration. That is no move either.
	rateOld, rateNext := constraints.NewRater(old), constraints.NewRater(next)
	return slices.ContainsFunc(p.Cluster.Nodes(), func(node *corev1.Node) bool {
		rating := rateNext(node)
		return rating != rateOld(node) && rating != rateOld(p.beforeChange(node))
	})
}

// getsNewTemplate reports whether the other constraints of a Pod's replacement come from its template. Its controller
// then rolls out, even if only their spelling differs.
func (p planner) getsNewTemplate(it *admit.Item) bool {
	return it.IsReplacedByChange() || it.IsDaemonPod() || p.IsRedelivered(it)
}

// mayStay reports whether the nodes of a plan change, but nothing calls for its rollout: all its Pods run on nodes
// that their replacements can use too.
func (r *run) mayStay(p *plan) bool {
	if p.trigger != Moves && p.trigger != NodesChange {
		return false
	}

	return !slices.ContainsFunc(p.steps, func(each step) bool {
		canKeepNode := each.createsPod() && each.oldPodRuns() && r.nodes.canUse(p, each.oldPod.Node)
		return !canKeepNode || r.planner.getsNewTemplate(each.newPod.Source)
	})
}

// leavesNodes reports whether the policy or the predicted change sends a workload to other nodes, and one of its Pods
// runs on a node that its new Pods cannot use.
func (r *run) leavesNodes(p *plan) bool {
	if !r.planner.isNewcomer(p) {
		return false
	}

	usable := r.nodes.index([]*plan{p})
	leaves := func(each step) bool { return each.oldPodRuns() && !usable.hasNode(each.oldPod.Node) }
	return slices.ContainsFunc(p.steps, leaves)
}

// scalesUp reports whether the predicted change raises the replicas of a stored workload.
func (r *run) scalesUp(p *plan) bool {
	template := p.workload.Template()
	if template == nil {
		return false
	}
	before, after := template.AsStored().TemplateOf, template.TemplateOf
	return after.Status.Wanted > before.Status.Wanted
}

// stallsWithoutMove reports whether a workload that may stay would lack room for a rollout on its present nodes too.
// StallBeforeChange covers a change of Nodes.
func (r *run) stallsWithoutMove(p *plan) bool {
	if r.planner.changesNodes() || !r.mayStay(p) {
		return false
	}

	result, err := r.simulateAlone(p.onPresentNodes(), admit.WithPolicy, placement.WithoutExceeds)
	return err == nil && result.Full
}

// onPresentNodes returns a copy of the plan in which each new Pod has the node constraints and tolerations of its old one.
func (p *plan) onPresentNodes() *plan {
	unmoved := *p
	unmoved.steps = slices.Clone(p.steps)
	for i, each := range unmoved.steps {
		unmoved.steps[i].keepsNodes = each.hasOldPod()
	}
	return &unmoved
}
