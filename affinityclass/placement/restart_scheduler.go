package placement

import (
	"cmp"
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/filter"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/score"
)

// This file plays the scheduler's part in one trial of a restart, with the plugins of a preview.

const (
	// manyNodes is the number of feasible nodes from which on the choice among them is assumed not to
	// matter to other Pods. The search stops there, and the nodes are not scored.
	manyNodes = 32
	// maxPreemptionNodes limits the nodes whose victims are compared.
	maxPreemptionNodes = 8
	// cycleWork is the cost of starting a cycle, in visits to nodes.
	cycleWork = 200
)

// firstStages are the filters that decide where a Pod belongs. They run first, so that the reason why a
// Pod finds no node describes those nodes.
var firstStages = []string{StageAdmission, StageNodeName, StageNodeSelector, StageVolumeBinding, StageVolumeZone}

// resolvableStages are the filters that a node may pass once some of its Pods are gone.
var resolvableStages = []string{StageResources, StageHostPorts, "volume_restrictions", StageVolumeLimits, StageSpread, StageAntiAffinity, StageTags}

func (t *trial) newCycle(request *Request) *cluster.Cycle {
	t.work += cycleWork
	c := t.overlay.NewCycle(request, "")
	if t.setting == withFreeResources {
		return c.Vacant()
	}
	return c
}

// search is the result of filtering the nodes for one Pod.
type search struct {
	*cluster.Cycle
	rows       []filter.Row
	feasible   []*cluster.NodeInfo
	resolvable []*cluster.NodeInfo // failed one of the resolvableStages
	reason     *Reason             // of the node that passed the most filters
	furthest   int
}

func (t *trial) newSearch(request *Request) *search {
	s := &search{Cycle: t.newCycle(request), furthest: -1, reason: &Reason{Stage: StageNodeSelector, Rule: "there are no nodes"}}
	s.rows = filter.RunPreFilters(s.Cycle, filter.Plugins(s.Cycle), t.overlay.Order)
	rank := func(row filter.Row) uint { return uint(slices.Index(firstStages, row.Name)) } //nolint:gosec // -1 sorts last
	slices.SortStableFunc(s.rows, func(a, b filter.Row) int { return cmp.Compare(rank(a), rank(b)) })
	return s
}

// visit runs the filters on a node, and reports whether it passes. It ignores the capacity of a node
// that reports none.
func (s *search) visit(n *cluster.NodeInfo) bool {
	s.Spend(len(s.rows) + s.NodeSteps + s.Pod.FilterSteps())
	for i, row := range s.rows {
		failure := row.Filter(n)
		if failure == nil || row.Name == StageResources && n.MaxPods == 0 {
			continue
		}
		if i > s.furthest {
			s.furthest, s.reason, failure.Stage = i, failure, row.Name
		}
		if slices.Contains(resolvableStages, row.Name) {
			s.resolvable = append(s.resolvable, n)
		}
		return false
	}
	s.feasible = append(s.feasible, n)
	return true
}

// findNode returns the node that the scheduler may choose for a Pod, or nil.
func (t *trial) findNode(replica *Replica) (*cluster.NodeInfo, *search) {
	o, s := t.overlay, t.newSearch(replica.Request)
	if n := o.NodeOf(replica.Node); n != nil && n.Node != nil && s.visit(n) {
		t.scarce = true
		return n, s
	}
	visited := 0
	for ; visited < len(o.Order) && len(s.feasible) < manyNodes && !o.Exhausted(); visited++ {
		s.visit(o.Order[(t.nextNode+visited)%len(o.Order)])
	}
	t.work += visited
	t.scarce = t.scarce || len(s.feasible) < manyNodes || len(s.Pod.RequiredAffinity) > 0
	switch len(s.feasible) {
	case 0:
		return nil, s
	case 1:
		return s.feasible[0], s
	case manyNodes:
		t.nextNode += visited
		return s.feasible[t.draw(manyNodes)], s
	}
	ranked, tied := score.Rank(s.Cycle, s.feasible, KubeScheduler)
	if tied == 0 { // the step limit was exceeded
		return nil, s
	}
	return o.NodeOf(ranked[t.draw(tied)].Node), s
}

// schedule returns the node for a Pod and the Pods to preempt there, or else the reason why there is no
// node. It adds the victims, and what the filters could not evaluate, to the workload's tally.
func (t *trial) schedule(replica *Replica, into *tally) (*cluster.NodeInfo, []*cluster.Placed, *Reason) {
	n, s := t.findNode(replica)
	if t.number == 0 {
		noteDoubts(s.Cycle, n, into)
	}
	if n != nil {
		return n, nil, nil
	}
	t.waited = true
	n, victims := t.findVictims(s)
	if n == nil {
		return nil, nil, s.reason
	}
	for _, p := range victims {
		if t.owners[p] == nil {
			into.victims[p.Key()], into.preempting[t.number] = true, true
		} else { // a new Pod has no name to report
			into.doubts["it may preempt the new Pods of another workload that restarts"] = true
		}
	}
	return n, victims, nil
}

// noteDoubts records why a Pod that passed the filters may not be scheduled after all. n may be nil.
func noteDoubts(c *cluster.Cycle, n *cluster.NodeInfo, into *tally) {
	into.otherScheduler = into.otherScheduler || c.Elsewhere
	for _, kind := range c.Lacking() {
		into.doubts["not read: "+kind] = true
	}
	others, _ := score.Unmodelled(c, KubeScheduler)
	for _, what := range append(c.Unmodelled(), others...) {
		if what != podinfo.Preemption {
			into.doubts["not evaluated: "+what] = true
		}
	}
	if n != nil && n.MaxPods == 0 && len(c.Pod.Requests) > 0 {
		into.doubts["not read: the allocatable resources of some nodes"] = true
	}
}

// place puts a Pod on a node, and binds its claims.
func (t *trial) place(request *Request, n *cluster.NodeInfo) *cluster.Placed {
	t.changes++
	filter.Reserve(t.overlay, request, n)
	return cluster.PlaceIn(t.overlay, request, n.Name)
}

// placeInTurn places the replicas with the given indexes without preemption, and calls report after each
// attempt. Unless ordered is true, it tries again those that failed before another was placed.
func (t *trial) placeInTurn(replicas []Replica, waiting []int, ordered bool, report func(i int, node string, reason *Reason)) {
	for !t.overlay.Exhausted() {
		var failed []int
		var last *search // of the previous replica, if that found no node
		for _, i := range waiting {
			if last == nil || last.Pod != replicas[i].Request {
				var n *cluster.NodeInfo
				if n, last = t.findNode(&replicas[i]); n != nil {
					t.place(replicas[i].Request, n)
					report(i, n.Name, nil)
					last = nil
					continue
				}
			}
			report(i, "", last.reason)
			failed = append(failed, i)
		}
		if len(failed) == 0 || len(failed) == len(waiting) || ordered {
			return
		}
		waiting = failed
	}
}

// mayPreempt reports whether the scheduler would evict other Pods for a Pod that finds no node.
func (t *trial) mayPreempt(request *Request) bool {
	policy := request.Pod.Spec.PreemptionPolicy
	never := policy != nil && *policy == v1.PreemptNever
	return t.setting == asItIs && !never && !request.BypassesScheduler() && cluster.HasLowerPriority(t.snapshot.Snapshot, t.overlay.Priority(request))
}

// findVictims returns a node on which a Pod would fit after preemption, and the Pods to evict. Like
// kube-scheduler, it prefers victims of a low priority, and then few of them.
// Source: the Kubernetes documentation of Pod priority and preemption.
func (t *trial) findVictims(failed *search) (best *cluster.NodeInfo, victims []*cluster.Placed) {
	if !t.mayPreempt(failed.Pod) {
		return nil, nil
	}
	if t.podsByNode == nil {
		t.podsByNode = cluster.PodsByNode(t.snapshot.Snapshot)
	}
	compared, first := 0, t.draw(max(1, len(failed.resolvable))) // the scheduler starts at a random node too
	for _, n := range slices.Concat(failed.resolvable[first:], failed.resolvable[:first]) {
		if compared == maxPreemptionNodes || t.overlay.Exhausted() {
			break
		}
		found := t.victimsOn(failed.Pod, n)
		if found == nil {
			continue
		}
		compared++
		if best == nil || cmp.Or(cmp.Compare(cluster.PriorityOf(found[0]), cluster.PriorityOf(victims[0])), len(found)-len(victims)) < 0 {
			best, victims = n, found
		}
	}
	return best, victims
}

// victimsOn returns the Pods that must leave a node for a new one, the most important first, or nil if
// that would not help. It leaves the overlay as it was.
func (t *trial) victimsOn(request *Request, n *cluster.NodeInfo) (victims []*cluster.Placed) {
	o := t.overlay
	fits := func() bool { return o.Spend(cycleWork) && t.newSearch(request).visit(o.NodeOf(n.Name)) }
	lower := cluster.Preemptible(o, n, t.podsByNode[n.Slot], o.Priority(request))
	for _, p := range lower {
		cluster.Evict(o, p)
	}
	helps := len(lower) > 0 && fits()
	for _, p := range lower {
		if cluster.Restore(o, p); helps && !fits() {
			cluster.Evict(o, p)
			victims = append(victims, p)
		}
	}
	for _, p := range victims {
		cluster.Restore(o, p)
	}
	return victims
}
