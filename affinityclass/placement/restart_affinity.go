package placement

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// affinityTargets finds the new Pods of a restart that the required Pod affinity of a new Pod selects. The node of such a
// Pod decides where the other one can run.
type affinityTargets struct {
	byNamespace map[string][]*podinfo.Term // the terms that name a namespace
	anywhere    []*podinfo.Term            // those that have a namespaceSelector
	isTarget    map[*Request]bool
}

func newAffinityTargets(workloads []Restart) *affinityTargets {
	a := &affinityTargets{byNamespace: map[string][]*podinfo.Term{}, isTarget: map[*Request]bool{}}
	seen := map[string]bool{}
	for i := range workloads {
		for _, replica := range workloads[i].Replicas {
			if replica.Request == nil {
				continue
			}
			for _, term := range replica.Request.RequiredAffinity {
				if key := term.Identity(); !seen[key] {
					seen[key] = true
					a.add(term)
				}
			}
		}
	}
	return a
}

func (a *affinityTargets) add(term *podinfo.Term) {
	if term.NamespaceSelector != nil {
		a.anywhere = append(a.anywhere, term)
		return
	}
	for _, namespace := range term.Namespaces {
		a.byNamespace[namespace] = append(a.byNamespace[namespace], term)
	}
}

// selects reports whether one of the terms selects the Pod of a cycle.
func (a *affinityTargets) selects(c *cluster.Cycle) bool {
	named := a.byNamespace[c.Pod.Object.Namespace]
	if len(named)+len(a.anywhere) == 0 {
		return false
	}

	isTarget, isKnown := a.isTarget[c.Pod]
	if !isKnown {
		namespace := &c.NamespaceOf(c.Pod.Object.Namespace).Namespace
		matches := func(term *podinfo.Term) bool { return c.Spend(term.Steps) && term.Matches(namespace, c.Pod.Labels) }
		isTarget = slices.ContainsFunc(named, matches) || slices.ContainsFunc(a.anywhere, matches)
		a.isTarget[c.Pod] = isTarget
	}
	return isTarget
}

// findFollowed returns the indexes of the workloads whose old or new Pods the required affinity of a Pod selects. own is the
// index of the Pod's workload.
func (sim *restartSimulation) findFollowed(workloads []Restart, own int, follower *Request) (followed []int) {
	o := sim.options.overlay(sim.snapshot)
	isSelected := func(pod *Request) bool {
		return pod != nil && slices.ContainsFunc(follower.RequiredAffinity, func(term *podinfo.Term) bool {
			return term.Matches(&o.NamespaceOf(pod.Object.Namespace).Namespace, pod.Labels)
		})
	}
	hasSelectedPod := func(replica Replica) bool { return isSelected(replica.Old) || isSelected(replica.Request) }

	for i := range workloads {
		if i != own && !workloads[i].Idle && slices.ContainsFunc(workloads[i].Replicas, hasSelectedPod) {
			followed = append(followed, i)
		}
	}
	return followed
}
