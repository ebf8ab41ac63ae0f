package restart

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
)

// This file finds the workloads that can use the same nodes. They compete for capacity, so the restart of one can leave
// another without a node, and they must be simulated together. Each workload is represented by its plan, which lists the
// Pods that its restart deletes and creates.

// nodeSet has the nodes whose labels and taints suit a Pod. Pods with equal constraints share one nodeSet, so the cost
// of comparing workloads does not grow with the size of their pool.
type nodeSet struct{ names []string }

// nodeSets computes and caches the nodes that Pods can use.
type nodeSets struct {
	admitted      *admit.Admission
	byConstraints map[string]*nodeSet
	byPlan        map[*plan][]*nodeSet
}

func newNodeSets(admitted *admit.Admission) *nodeSets {
	return &nodeSets{admitted: admitted, byConstraints: map[string]*nodeSet{}, byPlan: map[*plan][]*nodeSet{}}
}

// ofPlan returns the nodes that the new Pods of a plan can use.
func (s *nodeSets) ofPlan(p *plan) []*nodeSet {
	if sets, cached := s.byPlan[p]; cached {
		return sets
	}

	pinned := &nodeSet{} // the nodes of a DaemonSet, each of whose Pods can use only one
	sets := []*nodeSet{pinned}
	var previous *admit.Review // similar Pods share a Review, and can use the same nodes
	for _, each := range p.steps {
		if !each.createsPod() {
			continue
		}

		source := each.newPod.Source
		isExistingDaemonPod := source.IsScheduled() && source.IsDaemonPod()
		isMissingDaemonPod := source.IsScheduled() && !source.IsPod() // a copy of the template, made for one node
		switch {
		case isExistingDaemonPod || isMissingDaemonPod:
			pinned.names = append(pinned.names, source.Node)
		case source.Review != previous:
			previous = source.Review
			sets = append(sets, s.ofPod(s.admitted.NextPod(each.newPod, admit.WithPolicy)))
		}
	}

	s.byPlan[p] = slices.Compact(sets)
	return s.byPlan[p]
}

// canUse reports whether some new Pod of a plan can use a node.
func (s *nodeSets) canUse(p *plan, node string) bool {
	return slices.ContainsFunc(s.ofPlan(p), func(set *nodeSet) bool { return slices.Contains(set.names, node) })
}

// ofPod returns the nodes that suit the node selector, node affinity and tolerations of a Pod.
func (s *nodeSets) ofPod(pod *corev1.Pod) *nodeSet {
	spec := corev1.PodSpec{NodeSelector: pod.Spec.NodeSelector, Tolerations: pod.Spec.Tolerations}
	if pod.Spec.Affinity != nil {
		spec.Affinity = &corev1.Affinity{NodeAffinity: pod.Spec.Affinity.NodeAffinity}
	}
	key, _ := spec.Marshal() // plain data cannot fail
	if set := s.byConstraints[string(key)]; set != nil {
		return set
	}

	set := &nodeSet{}
	required := nodeaffinity.GetRequiredNodeAffinity(pod)
	for _, node := range s.admitted.Cluster.Nodes() {
		if constraints.NodeAccepts(node, spec.Tolerations, required) {
			set.names = append(set.names, node.Name)
		}
	}
	s.byConstraints[string(key)] = set
	return set
}

// plansByNode finds a plan by the nodes that its new Pods can use.
type plansByNode struct {
	sets   *nodeSets
	byNode map[string]*plan   // the first plan that can use each node
	bySet  map[*nodeSet]*plan // caches the lookups, including those that find nothing
}

func (s *nodeSets) index(plans []*plan) *plansByNode {
	index := &plansByNode{sets: s, byNode: map[string]*plan{}, bySet: map[*nodeSet]*plan{}}
	added := map[*nodeSet]bool{}
	for _, p := range plans {
		for _, set := range s.ofPlan(p) {
			if added[set] {
				continue
			}

			added[set] = true
			for _, name := range set.names {
				if index.byNode[name] == nil {
					index.byNode[name] = p
				}
			}
		}
	}
	return index
}

// findSharing returns an indexed plan that can use one of the nodes that p can use, or nil.
func (x *plansByNode) findSharing(p *plan) *plan {
	for _, set := range x.sets.ofPlan(p) {
		found, cached := x.bySet[set]
		if !cached {
			if at := slices.IndexFunc(set.names, x.hasNode); at >= 0 {
				found = x.byNode[set.names[at]]
			}
			x.bySet[set] = found
		}
		if found != nil {
			return found
		}
	}
	return nil
}

func (x *plansByNode) hasNode(name string) bool { return x.byNode[name] != nil }
