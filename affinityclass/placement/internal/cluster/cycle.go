package cluster

import (
	"maps"
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// Cycle is one Pod asked of one overlay, and what the plugins share meanwhile.
type Cycle struct {
	*Overlay
	Pod            *podinfo.PodInfo
	Profile        *Profile // of the Pod's scheduler, or the default one
	Elsewhere      bool     // no profile has the Pod's scheduler: another decides
	Idle           bool     // counts the resources in use as free: is it they that bind?
	whole          bool     // the others on a node are its Pods, all and alone
	heardNamespace string   // the one namespace whose placed Pods refuse others; empty for all
	Self           *Placed  // the Pod as it is placed already; nil for most
	NodeSteps      int      // that the filter takes at each node which is being prepared
	made           map[string]*Topology
	// nameless stands in for each node where the affinity reads labels alone: the matcher makes a
	// map of every name.
	nameless *v1.Node
	// Bindings are what the filter found for the claims of volumes that wait, by node, and
	// Allocations what each of DeviceClaims has, or would be given there. Scores go by them.
	Bindings     map[*NodeInfo][]Binding
	DeviceClaims []*resourcev1.ResourceClaim
	Allocations  map[*NodeInfo][]*resourcev1.AllocationResult
	around       *Neighbours // those that the binary value speaks of, once they are read
	unread       map[ObjectKind]bool
	unsure       map[string]bool // what else the plugins could not judge
}

// NewCycle begins one.
func (o *Overlay) NewCycle(r *podinfo.PodInfo, heard string) *Cycle {
	profile, known := o.Scheduler.Profiles[r.Scheduler]
	if !known {
		profile = unconfigured.Profiles[v1.DefaultSchedulerName]
	}
	c := &Cycle{
		Overlay: o, Pod: r, Profile: profile, Elsewhere: !known && r.Kind == podinfo.Pod, heardNamespace: heard, Self: o.itself(r),
		made: map[string]*Topology{}, unread: map[ObjectKind]bool{}, unsure: map[string]bool{},
		Bindings: map[*NodeInfo][]Binding{}, Allocations: map[*NodeInfo][]*resourcev1.AllocationResult{},
	}
	c.whole = r.Kind == podinfo.Pod && c.Self == nil && r.Daemon.Set == ""
	if r.AffinityOfLabels() {
		c.nameless = &v1.Node{}
	}
	return c
}

// Vacant is the same Pod asked with the resources in use free.
func (c *Cycle) Vacant() *Cycle {
	again := *c
	again.Idle, again.whole = true, false
	return &again
}

// Matches says whether a node meets the required node affinity and selector. An
// affinity that cannot be read matches no more than its readable terms.
func (c *Cycle) Matches(n *NodeInfo) bool {
	if !c.Pod.Selects() {
		return true
	}
	node := n.Node
	if c.nameless != nil && node != nil {
		node, c.nameless.Labels = c.nameless, node.Labels
	}
	ok, _ := c.Pod.NodeAffinity.Match(node)
	return ok
}

// Others is what the others on a node take together, as far as the Pod counts them:
// kube-scheduler knows nothing of Machines.
func (c *Cycle) Others(n *NodeInfo) *Load {
	if c.whole {
		return &n.pods
	}
	return c.others(n)
}

func (c *Cycle) others(n *NodeInfo) *Load {
	self := c.selfOn(n)
	switch {
	case c.Idle:
		return &Load{}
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

// Neighbouring is how many others are on a node that bear upon the Pod. Resources are taken by
// Pods and Machines alike, but a Machine is no neighbour of a Pod, nor a Pod of a Machine.
func (c *Cycle) Neighbouring(n *NodeInfo) int64 {
	all := c.Others(n).Count
	if c.Pod.Kind == podinfo.Pod || c.CountPods {
		return all
	}
	return all - n.pods.Count
}

// selfOn is what the Pod takes the place of on a node; nil for most.
func (c *Cycle) selfOn(n *NodeInfo) *Placed {
	if c.Pod.Daemon.Set != "" {
		p := c.daemons.at(podinfo.Daemon{Namespace: c.Pod.Daemon.Namespace, Set: c.Pod.Daemon.Set, Node: n.Name})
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

// IsSelf says whether the Pod takes the place of a placed Pod.
func (c *Cycle) IsSelf(p *Placed) bool {
	d := c.Pod.Daemon
	return p == c.Self || d.Set != "" && d.Node == podinfo.AnyNode && p.Extra != nil &&
		p.Extra.daemon.Namespace == d.Namespace && p.Extra.daemon.Set == d.Set
}

// Expected says whether the request's controller would make this Pod at all. A
// DaemonSet makes none for a node that does not meet the node affinity of its
// template or whose taints the template does not tolerate; other Pods are made
// first and placed then.
// Source: NodeShouldRunDaemonPod of k8s.io/kubernetes/pkg/controller/daemon.
func (s *Snapshot) Expected(r *podinfo.PodInfo) bool {
	if r.Daemon.Set == "" || r.Daemon.Node == podinfo.AnyNode {
		return true
	}
	n := s.NodeOf(r.Daemon.Node)
	if n == nil || n.Node == nil {
		return false
	}
	matches, _ := r.NodeAffinity.Match(n.Node)
	return matches && r.Admits(n.Taints)
}

// Unread says whether a kind was not read, and notes that the answer rests on it.
func (c *Cycle) Unread(kind ObjectKind) bool {
	if c.Storage.Read(kind) {
		return false
	}
	c.unread[kind] = true
	return true
}

// Unsure notes what a plugin could not judge of the Pod.
func (c *Cycle) Unsure(of string) { c.unsure[of] = true }

// Lacking names the kinds of objects that the answer rests on and that were not given.
func (c *Cycle) Lacking() []string {
	var names []string
	for kind := range c.unread {
		names = append(names, string(kind))
	}
	slices.Sort(names)
	return names
}

// Lacks says whether the answer rests on a kind of objects that was not given.
func (c *Cycle) Lacks(kind ObjectKind) bool { return c.unread[kind] }

// Unmodelled names what the request uses and no stage judges in this snapshot: an
// extended resource that no node has may be a device's.
func (c *Cycle) Unmodelled() []string {
	found := maps.Clone(c.unsure)
	for _, name := range c.Pod.Unmodelled {
		found[name] = name != podinfo.Eviction || c.expires()
	}
	found[podinfo.Allocation] = found[podinfo.Allocation] || c.wantsDevices()
	found["placed Pods that are too large to be read"] = slices.ContainsFunc(c.partly, c.isNeighbour)
	maps.DeleteFunc(found, func(_ string, used bool) bool { return !used })
	return slices.Sorted(maps.Keys(found))
}

// wantsDevices says whether the Pod asks for an extended resource that no node has.
func (c *Cycle) wantsDevices() bool {
	return c.Pod.Kind == podinfo.Pod && slices.ContainsFunc(c.Pod.Requests, func(r podinfo.ResourceAmount) bool {
		has := func(n *NodeInfo) bool { return n.Allocatable.Of(r.Resource) > 0 }
		return strings.Contains(r.Name, "/") && !slices.ContainsFunc(c.Order, has)
	})
}

// expires says whether a node bears a taint that the Pod tolerates for some time alone.
func (c *Cycle) expires() bool {
	lasting := slices.DeleteFunc(slices.Clone(c.Pod.Tolerations), podinfo.Expires)
	return slices.ContainsFunc(c.Order, func(n *NodeInfo) bool {
		left := podinfo.Untolerated(n.Taints, lasting, v1.TaintEffectNoExecute)
		return len(left) > len(podinfo.Untolerated(left, c.Pod.Tolerations, v1.TaintEffectNoExecute))
	})
}
