package cluster

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// Cycle holds the state that plugins share while they evaluate one Pod, like a scheduling
// cycle in kube-scheduler. That Pod is also called the request. It may instead be a Machine, which is a Kairon
// virtual machine.
//
// A Cycle also collects why its result may be incomplete. The plugins record the reasons, and the caller reads
// them after the plugins have run:
//
//	reason                                     recorded by   read by
//	a kind of object that the snapshot lacks   Unread        Lacking (all kinds), Lacks (one kind)
//	a feature that a plugin cannot evaluate    Unsure        Unmodelled
type Cycle struct {
	*Overlay
	Pod       *podinfo.PodInfo
	Self      *Placed  // the Pod's existing entry if it is already scheduled
	Profile   *Profile // the profile named by the Pod's schedulerName, or the default
	Elsewhere bool     // no profile matches, so another scheduler places the Pod
	Idle      bool     // treat all resources as free, to distinguish a shortage from a conflict
	NodeSteps int      // per-node step cost of the plugin whose PreFilter is running

	// termsNamespace, if set, is the only namespace whose existing Pods apply their terms to the Pod.
	termsNamespace string

	// Bindings holds, per node, the storage found for unbound volume claims. Allocations holds, per
	// node, the allocation for each of DeviceClaims. Filters set them and score plugins read them.
	Bindings     map[*NodeInfo][]Binding
	DeviceClaims []*resourcev1.ResourceClaim
	Allocations  map[*NodeInfo][]*resourcev1.AllocationResult

	// The plugins record here why the result is incomplete.
	unread     map[ObjectKind]bool // kinds that a plugin needed and the snapshot lacks
	unmodelled map[string]bool     // features that a plugin could not evaluate
	// ImmediateClaim is the namespace and name of a new claim that is bound before the Pod has a node, or "".
	ImmediateClaim string

	// The remaining fields only save work.
	usePodTotal     bool // Others can return the node's Pod total unchanged
	topologyCache   map[string]*Topology
	neighbours      *Neighbours // binary affinity neighbours, loaded on first use
	matches         NodeMatches // from Overlay.Cache; nil if nothing is cached
	uncachedStorage nodeStorage // see storageOf
	namelessNode    *v1.Node    // see testNodeConstraints
}

// NewCycle starts evaluating r. If termsNamespace is not empty, only existing Pods in that namespace
// apply their terms to r.
func (o *Overlay) NewCycle(r *podinfo.PodInfo, termsNamespace string) *Cycle {
	profile, known := o.Scheduler.Profiles[r.Scheduler]
	if !known {
		profile = defaultScheduler.Profiles[v1.DefaultSchedulerName]
	}

	c := &Cycle{
		Overlay:        o,
		Pod:            r,
		Self:           o.findExisting(r),
		Profile:        profile,
		Elsewhere:      !known && r.Kind == podinfo.Pod && !r.BypassesScheduler(),
		termsNamespace: termsNamespace,
		Bindings:       map[*NodeInfo][]Binding{},
		Allocations:    map[*NodeInfo][]*resourcev1.AllocationResult{},
		unread:         map[ObjectKind]bool{},
		unmodelled:     map[string]bool{},
		topologyCache:  map[string]*Topology{},
	}
	o.Cache.resetIfStale(o.Snapshot)
	if o.hasSnapshotLabels() {
		c.matches = o.Cache.matchesOf(r)
	}
	// A node's Pod total needs no correction unless the request is a Machine or may replace an existing Pod.
	c.usePodTotal = r.Kind == podinfo.Pod && c.Self == nil && !isDaemonPod(r)
	return c
}

// isDaemonPod reports whether the request is the Pod of a DaemonSet.
func isDaemonPod(r *podinfo.PodInfo) bool { return r.Daemon.Set != "" }

// Vacant returns a copy of the cycle that treats all resources as free, as on a new node. That has the same DaemonSets,
// so their Pods still count, except against another DaemonSet.
func (c *Cycle) Vacant() *Cycle {
	vacant := *c
	vacant.Idle = true
	vacant.usePodTotal = false
	return &vacant
}

// Others returns the total load on a node, excluding the Pod itself. Machines count only if the
// request is a Machine, because kube-scheduler does not see them.
func (c *Cycle) Others(n *NodeInfo) *Load {
	if c.usePodTotal {
		return &n.pods
	}
	return c.sumOthers(n)
}

// noLoad must not be modified.
var noLoad Load

// sumOthers is the general case of Others. It adds the node's Machines for a Machine, and subtracts the Pod
// that the request replaces.
func (c *Cycle) sumOthers(n *NodeInfo) *Load {
	self := c.replacedOn(n)
	switch {
	case c.Idle && !isDaemonPod(c.Pod) && (self == nil || !self.isOfDaemonSet()):
		return &n.daemons
	case c.Idle:
		return &noLoad
	case self == nil && c.Pod.Kind == podinfo.Pod:
		return &n.pods
	}

	sum := &Load{}
	sum.add(&n.pods, 1)
	if c.Pod.Kind == podinfo.Machine {
		sum.add(&n.machines, 1)
	}
	if self != nil {
		sum.add(&self.Usage, -1)
	}
	return sum
}

// Neighbouring returns the number of other Pods on the node for a Pod, and of other running Machines
// for a Machine. With CountPods, a Machine counts both.
func (c *Cycle) Neighbouring(n *NodeInfo) int64 {
	if c.Pod.Kind == podinfo.Pod {
		return c.Others(n).Count
	}

	// For a Machine, Others counts the Pods and the other Machines, including those that are powered off.
	podsAndRunningMachines := c.Others(n).Count - n.stopped
	if c.CountPods {
		return podsAndRunningMachines
	}
	return podsAndRunningMachines - n.pods.Count
}

// replacedOn returns the Pod on n that the request would replace, or nil.
func (c *Cycle) replacedOn(n *NodeInfo) *Placed {
	// A DaemonSet replaces its Pod on whichever node n is, unless it surges: both Pods then run at once.
	if isDaemonPod(c.Pod) && !c.Pod.Surges {
		p := c.daemons.podToReplace(podinfo.Daemon{Namespace: c.Pod.Daemon.Namespace, Set: c.Pod.Daemon.Set, Node: n.Name})
		if c.isGone(p) {
			return nil
		}
		return p
	}
	if c.Self != nil && c.Self.Node.Slot == n.Slot {
		return c.Self
	}
	return nil
}

// IsSelf reports whether the request would replace p.
func (c *Cycle) IsSelf(p *Placed) bool {
	if p == c.Self {
		return true
	}

	// A DaemonSet's Pod that is not yet pinned to a node stands for the DaemonSet's Pods on all nodes.
	daemon := c.Pod.Daemon
	standsForAllNodes := isDaemonPod(c.Pod) && daemon.Node == podinfo.AnyNode
	if !standsForAllNodes || p.Extra == nil { // a DaemonSet's Pod in the snapshot always has Extra
		return false
	}
	return p.Extra.daemon.Namespace == daemon.Namespace && p.Extra.daemon.Set == daemon.Set
}

// Expected reports whether the request's controller would create the Pod. A DaemonSet skips nodes
// that do not match its node affinity or that have untolerated taints. Other controllers always
// create their Pods.
// Source: NodeShouldRunDaemonPod of k8s.io/kubernetes/pkg/controller/daemon, v1.37.2.
func (s *Snapshot) Expected(r *podinfo.PodInfo) bool {
	if !isDaemonPod(r) || r.Daemon.Node == podinfo.AnyNode {
		return true
	}
	n := s.NodeOf(r.Daemon.Node)
	if n == nil || !n.exists() {
		return false
	}

	r = cmp.Or(r.Unadmitted, r) // the controller sees the Pod before admission changes it
	matches, _ := r.NodeAffinity.Match(n.Node)
	return matches && r.Admits(n.Taints)
}

// Unread reports whether a kind was not loaded. If so, it also records that the result depends on the
// kind, so a plugin should call it only for a kind that it needs.
func (c *Cycle) Unread(kind ObjectKind) bool {
	if c.Storage.Read(kind) {
		return false
	}
	c.unread[kind] = true
	return true
}

// Unsure records a feature of the Pod that a plugin could not evaluate.
func (c *Cycle) Unsure(feature string) { c.unmodelled[feature] = true }

// Lacking returns the sorted kinds that Unread recorded, and what admission could not read.
func (c *Cycle) Lacking() []string {
	names := slices.Clone(c.Pod.Admission.Unread)
	for kind := range c.unread {
		names = append(names, string(kind))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Lacks reports whether Unread recorded the kind. Unlike Unread, it records nothing.
func (c *Cycle) Lacks(kind ObjectKind) bool { return c.unread[kind] }

// Unmodelled returns the features that the request uses and no stage evaluates in this snapshot.
func (c *Cycle) Unmodelled() []string {
	// Start with what the plugins recorded with Unsure, and what the Pod's spec uses.
	features := maps.Clone(c.unmodelled)
	for _, name := range c.Pod.Unmodelled {
		features[name] = true
	}

	// Whether the following features matter depends on the cluster too.
	if slices.Contains(c.Pod.Unmodelled, podinfo.Eviction) && !c.hasExpiringToleration() {
		delete(features, podinfo.Eviction)
	}
	if !features[podinfo.Allocation] && c.mayNeedDevices() {
		features[podinfo.Allocation] = true
	}

	hasPriority := features[podinfo.Preemption] // so far, the entry only says that the Pod declares a priority
	if c.mayPreempt(hasPriority) {
		features[podinfo.Preemption] = true
	} else {
		delete(features, podinfo.Preemption)
	}

	if slices.ContainsFunc(c.partlyRead, c.isNeighbour) {
		features["scheduled Pods that are too large to read"] = true
	}
	return slices.Sorted(maps.Keys(features))
}

// mayPreempt reports whether the scheduler might evict Pods to make room for this one. hasPriority is
// true if the Pod declares a priority. Its value may be unknown, so such a Pod is assumed to preempt.
func (c *Cycle) mayPreempt(hasPriority bool) bool {
	r := c.Pod
	reachesScheduler := r.Kind == podinfo.Pod && !r.BypassesScheduler() && r.Admission.Rejected == ""
	if !reachesScheduler {
		return false
	}
	if policy := r.Pod.Spec.PreemptionPolicy; policy != nil && *policy == v1.PreemptNever {
		return false
	}
	return HasLowerPriority(c.Snapshot, c.Priority(r)) || hasPriority
}

// mayNeedDevices reports whether the Pod requests an extended resource that no node has. A
// DeviceClass may provide it.
func (c *Cycle) mayNeedDevices() bool {
	return c.Pod.Kind == podinfo.Pod && slices.ContainsFunc(c.Pod.Requests, func(r podinfo.ResourceAmount) bool {
		has := func(n *NodeInfo) bool { return n.Allocatable.Of(r.Resource) > 0 }
		isExtended := strings.Contains(r.Name, "/")
		return isExtended && !slices.ContainsFunc(c.Order, has)
	})
}

// hasExpiringToleration reports whether some node has a NoExecute taint that the Pod tolerates only
// for a limited time.
func (c *Cycle) hasExpiringToleration() bool {
	lasting := slices.DeleteFunc(slices.Clone(c.Pod.Tolerations), podinfo.Expires)
	return slices.ContainsFunc(c.Order, func(n *NodeInfo) bool {
		// untoleratedLater holds the taints that would evict the Pod once its limited tolerations have expired.
		untoleratedLater := podinfo.Untolerated(n.Taints, lasting, v1.TaintEffectNoExecute)
		untoleratedNow := podinfo.Untolerated(untoleratedLater, c.Pod.Tolerations, v1.TaintEffectNoExecute)
		return len(untoleratedLater) > len(untoleratedNow)
	})
}
