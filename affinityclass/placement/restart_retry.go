package placement

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/filter"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// This file decides whether a Pod that has found no node in a trial needs another search. Like the queueing hints of
// kube-scheduler, it looks only at the Pods that have been placed or deleted since. A trial can have thousands of rounds,
// and a search of all nodes in each would use up the step limit of a workload that only waits.

// podEvent records that a Pod has been placed on its node, or has left it.
type podEvent struct {
	pod     *cluster.Placed
	hasLeft bool
}

// failedSearch is a search that has found neither a node nor victims.
type failedSearch struct {
	*search
	storage *cluster.StorageView // at the time of the search
	seen    int                  // how many of trial.events are known not to help
}

// evict removes a Pod, which may be nil, from its node for the rest of the trial.
func (t *trial) evict(pod *cluster.Placed) {
	if pod != nil {
		cluster.Evict(t.overlay, pod)
		t.events = append(t.events, podEvent{pod: pod, hasLeft: true})
	}
}

// stillFails reports whether a new search is certain to fail too.
func (t *trial) stillFails(failed *failedSearch) bool {
	events := t.events[failed.seen:]
	failed.seen = len(t.events)

	searchIsCheaper := len(events) > len(t.overlay.Order)
	mayHaveFreeDevices := len(failed.Pod.Claims) > 0 && failed.storage != t.overlay.Storage
	if searchIsCheaper || mayHaveFreeDevices {
		return false
	}

	affectsAllNodes := func(event podEvent) bool { return failed.dependsOn(event.pod) }
	freesItsNode := func(event podEvent) bool { return event.hasLeft && t.fitsOn(failed.search, event.pod.Node.Slot) }
	return !slices.ContainsFunc(events, affectsAllNodes) && !slices.ContainsFunc(events, freesItsNode)
}

// dependsOn reports whether a Pod can affect the result of the search on other nodes than its own.
func (s *search) dependsOn(p *cluster.Placed) bool {
	concerns := func(extension filter.PreFilterExtensions) bool { return extension.Concerns(p) }
	return p == s.Self || sharesClaim(s.Pod, p) || slices.ContainsFunc(s.extensions, concerns)
}

func sharesClaim(request *Request, p *cluster.Placed) bool {
	if p.Extra == nil || p.Key().Namespace != request.Object.Namespace {
		return false
	}
	return slices.ContainsFunc(request.Volumes, func(own podinfo.Volume) bool {
		isSame := func(other podinfo.Volume) bool { return other.Claim(p.Name) == own.Claim(request.Object.Name) }
		return slices.ContainsFunc(p.Extra.Volumes, isSame)
	})
}

// fitsOn reports whether the Pod of a search fits on a node now, with preemption if necessary.
func (t *trial) fitsOn(s *search, slot int32) bool {
	node := t.overlay.Slots[slot]
	if !isExistingNode(node) {
		return false
	}

	t.work++
	s.resolvable = nil
	if s.visit(node) {
		return true
	}
	return len(s.resolvable) > 0 && t.mayPreempt(s.Pod) && t.victimsOn(s, node) != nil
}
