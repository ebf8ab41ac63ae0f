package maintenance

import (
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
)

// asBack has the snapshot show the nodes of the plan as they will be when they are back: not
// cordoned, and without the taints of their present condition. A node that was put back just
// now may bear the taint of its cordon a moment longer. What it returns undoes all that.
func (p *planner) asBack() (undo func()) {
	var changed []*v1.Node
	set := func(node *v1.Node, taints []v1.Taint) {
		back := node.DeepCopy()
		back.Spec.Unschedulable, back.Spec.Taints = false, taints
		p.Snapshot.SetNode(back)
		changed = append(changed, node)
	}
	for _, node := range p.Hosts {
		if !node.Spec.Unschedulable && slices.ContainsFunc(node.Spec.Taints, cordons) {
			set(node, slices.DeleteFunc(slices.Clone(node.Spec.Taints), cordons))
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

func cordons(taint v1.Taint) bool { return taint.Key == v1.TaintNodeUnschedulable }

// candidate is a node with the Pods that are on it when it is the turn of its group.
func (r *rehearsal) candidate(i int, now *round) *surge.Candidate {
	c := &surge.Candidate{Node: r.Nodes[i].Node}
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

// reserved is what is asked at the same time for those that leave the nodes of a group.
func (r *rehearsal) reserved(group []int, now *round) placement.Amounts {
	sum := placement.Amounts{}
	for _, i := range group {
		sum.Add(surge.Reserve(r.candidate(i, now), r.Mode(r.Nodes[i].Node)).Requests)
	}
	return sum
}

// reserve adds the placeholders to a step.
func (t *telling) reserve(g int, step *Step) error {
	now := &t.rounds[g]
	others := slices.Concat(t.Waiting, t.requests(t.left[:len(t.left)-len(now.leaving)]))
	for _, i := range t.groups[g] {
		candidate := t.candidate(i, now)
		pod, err := surge.Reserving(&surge.Question{
			Snapshot: t.Snapshot, Survey: t.survey(candidate), Mode: t.Mode(candidate.Node), Placeholder: t.Placeholder, ClassOf: t.ClassOf,
		})
		if err != nil {
			return err
		}
		if pod == nil {
			continue
		}
		request, err := placement.FromPod(pod)
		if err != nil {
			return err
		}
		p := Placeholder{
			For: candidate.Node.Name, Pod: pod, Hosts: t.now.Possible(request, others), Sure: t.now.Assured(request, others),
			OverQuota: t.now.OverQuota(request), Yields: t.yields(request, candidate.Node.Name, now), Stands: t.Standing[t.Placeholder.Key(candidate.Node.Name)],
		}
		others = append(others, request)
		if p.Sure || slices.ContainsFunc(step.Places, func(place Place) bool { return place.From == p.For && !place.Sure }) {
			step.Placeholders = append(step.Placeholders, p)
		}
	}
	return nil
}

// survey is of the drain of one node.
func (p *planner) survey(of *surge.Candidate) *surge.Survey {
	s := surge.NewSurvey(of.Node.Name)
	for _, node := range p.Hosts {
		s.AddNode(node)
	}
	for _, pod := range of.Pods {
		s.AddPod(pod)
	}
	return s
}

// yields says whether all Pods that leave a node may preempt its placeholder.
func (r *rehearsal) yields(placeholder *placement.Request, node string, now *round) bool {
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
