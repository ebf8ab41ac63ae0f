package maintenance

import (
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
)

// This file adds placeholder Pods to a maintenance plan. A placeholder Pod reserves capacity for
// the Pods that a drain will evict.

// assumeNodesRestored changes the snapshot to show the plan's nodes as they will be after
// maintenance: uncordoned and without temporary taints. It also removes the unschedulable taint
// that lingers on a node that was just uncordoned. The returned function undoes the changes.
func (p *planner) assumeNodesRestored() (undo func()) {
	var changed []*v1.Node
	set := func(node *v1.Node, taints []v1.Taint) {
		back := node.DeepCopy()
		back.Spec.Unschedulable, back.Spec.Taints = false, taints
		p.Snapshot.SetNode(back)
		changed = append(changed, node)
	}
	for _, node := range p.Hosts {
		if !node.Spec.Unschedulable && slices.ContainsFunc(node.Spec.Taints, isCordonTaint) {
			set(node, slices.DeleteFunc(slices.Clone(node.Spec.Taints), isCordonTaint))
		}
	}
	for _, node := range p.Nodes {
		set(node.Node, p.Placeholder.Lasting(node.Node.Spec.Taints))
	}
	return func() {
		for _, node := range changed {
			p.Snapshot.SetNode(node)
		}
	}
}

func isCordonTaint(taint v1.Taint) bool { return taint.Key == v1.TaintNodeUnschedulable }

// candidateAt returns node i with the Pods that it has when its step starts.
func (r *simulation) candidateAt(i int, now *stepResult) *surge.Candidate {
	c := &surge.Candidate{Node: r.Nodes[i].Node, Replacements: r.replacements}
	leaving := r.Nodes[i].Reschedulable()
	for _, pod := range r.Nodes[i].Pods {
		if !slices.Contains(leaving, pod) {
			c.Pods = append(c.Pods, pod)
		}
	}
	for at, of := range now.leaving {
		if pod := r.evicted[of].pod; pod != nil && now.from[at] == c.Node.Name {
			here := *pod
			here.Spec.NodeName = c.Node.Name
			c.Pods = append(c.Pods, &here)
		}
	}
	return c
}

// totalReservation returns the sum of the placeholder requests for a group of nodes.
func (r *simulation) totalReservation(group []int, now *stepResult) placement.Amounts {
	sum := placement.Amounts{}
	for _, i := range group {
		sum.Add(surge.Reserve(r.candidateAt(i, now), r.Mode(r.Nodes[i].Node)).Requests)
	}
	return sum
}

// addPlaceholders adds the placeholders to a step.
func (t *planBuilder) addPlaceholders(g int, step *Step) error {
	now := &t.results[g]
	others := slices.Concat(t.competingRequests(), t.evictedRequests(t.left[:len(t.left)-len(now.leaving)]))
	for _, i := range t.groups[g] {
		candidate := t.candidateAt(i, now)
		pod, err := surge.Reserving(&surge.Question{
			Snapshot: t.Snapshot, Survey: t.newSurvey(candidate), Mode: t.Mode(candidate.Node), Placeholder: t.Placeholder, ClassOf: t.ClassOf,
			Replacements: t.replacements,
		})
		if err != nil {
			return err
		}
		if pod == nil {
			continue
		}
		request, err := t.Placeholder.Request(pod)
		if err != nil {
			return err
		}
		p := Placeholder{
			For: candidate.Node.Name, Pod: pod, Hosts: t.now.Possible(request, others), Sure: t.now.Assured(request, others),
			OverQuota: t.now.OverQuota(request), Yields: t.canBePreempted(request, candidate.Node.Name, now), Stands: t.Standing[t.Placeholder.Key(candidate.Node.Name)],
			Denied: request.Admission.Rejected, Unread: request.Admission.Unread,
		}
		others = append(others, request)
		if p.Sure || p.Denied != "" || slices.ContainsFunc(step.Places, func(place Place) bool { return place.From == p.For && !place.Sure }) {
			step.Placeholders = append(step.Placeholders, p)
		}
	}
	return nil
}

// newSurvey returns the surge.Survey for draining one node.
func (p *planner) newSurvey(of *surge.Candidate) *surge.Survey {
	s := surge.NewSurvey(of.Node.Name)
	for _, node := range p.Hosts {
		s.AddNode(node)
	}
	for _, pod := range of.Pods {
		s.AddPod(pod)
	}
	return s
}

// canBePreempted reports whether every Pod evicted from the node has a higher priority than its
// placeholder.
func (r *simulation) canBePreempted(placeholder *placement.Request, node string, now *stepResult) bool {
	for i, of := range now.leaving {
		e := &r.evicted[of]
		if e.pod != nil && now.from[i] == node && r.Snapshot.Priority(e.request) <= r.Snapshot.Priority(placeholder) {
			return false
		}
	}
	return true
}

func hasEmptyDir(pod *v1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Volumes, func(v v1.Volume) bool { return v.EmptyDir != nil })
}
