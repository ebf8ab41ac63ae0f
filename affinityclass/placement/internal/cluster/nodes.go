package cluster

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// This file stores the nodes of a snapshot. A NodeInfo describes one node, and the nodeIndex finds it by name or
// by slot. A node's load comes from its Pods and its Machines, which are Kairon virtual machines.

// NodeInfo holds the node fields that plugins read and the total load on the node.
//
// Every plugin visits all nodes, and most read only a flag or the slot. Less used fields are behind
// pointers so that the rest stays in the CPU cache.
type NodeInfo struct {
	Name string
	// Node has only the name, labels and declared features. It is nil if the node does not exist
	// but some Pod or Machine is assigned to it.
	Node          *v1.Node
	Slot          int32
	Ready         bool
	Unschedulable bool
	Tainted       bool
	drained       bool // never a candidate, regardless of tolerations
	*nodeResources
}

// nodeResources holds the fields that the resource plugins read.
type nodeResources struct {
	MaxPods     int64 // allocatable Pod count
	Allocatable Resources
	pods        Load // total of the Pods on the node
	*nodeDetails
}

type nodeDetails struct {
	machines                  Load  // total of the Machines on the node
	daemons                   Load  // the part of pods that belongs to DaemonSets
	stopped                   int64 // number of those Machines that are powered off
	Taints                    []v1.Taint
	ports                     map[podinfo.HostPort][]*Placed
	mounts                    []*Placed // Pods with volumes that affect placement
	volumes, ephemeralVolumes int       // of those Pods
	images                    []*image  // images present on the node
	assigned                  []*Placed // the Pods and Machines of the snapshot; an Overlay does not change this list
}

// exists reports whether the cluster has the node. A missing node keeps its entry while Pods are assigned to it.
func (n *NodeInfo) exists() bool { return n.Node != nil }

func (n *NodeInfo) load(of podinfo.Kind) *Load {
	if of == podinfo.Machine {
		return &n.machines
	}
	return &n.pods
}

// add adds a Pod's resources, ports and volumes to the node.
func (n *NodeInfo) add(p *Placed) {
	n.load(p.Kind).add(&p.Usage, 1)
	if p.stopped {
		n.stopped++
	}
	if p.Extra == nil {
		return
	}
	if p.isOfDaemonSet() {
		n.daemons.add(&p.Usage, 1)
	}
	for _, port := range p.Extra.ports {
		if n.ports == nil {
			n.ports = map[podinfo.HostPort][]*Placed{}
		}
		holders := n.ports[port]
		if len(holders) == 0 || holders[len(holders)-1] != p { // sidecars may repeat a port
			n.ports[port] = append(holders, p)
		}
	}
	if len(p.Extra.Volumes) > 0 {
		n.mounts = append(n.mounts, p)
		n.countVolumes(p, 1)
	}
}

// remove undoes add.
func (n *NodeInfo) remove(p *Placed) {
	n.load(p.Kind).add(&p.Usage, -1)
	if p.stopped {
		n.stopped--
	}
	if p.Extra == nil {
		return
	}
	if p.isOfDaemonSet() {
		n.daemons.add(&p.Usage, -1)
	}
	for _, port := range p.Extra.ports {
		n.ports[port] = deletePod(n.ports[port], p)
		if len(n.ports[port]) == 0 {
			delete(n.ports, port)
		}
	}
	if len(p.Extra.Volumes) > 0 {
		n.mounts = deletePod(n.mounts, p)
		n.countVolumes(p, -1)
	}
}

func (n *NodeInfo) countVolumes(p *Placed, times int) {
	for i := range p.Extra.Volumes {
		n.volumes += times
		if p.Extra.Volumes[i].Ephemeral {
			n.ephemeralVolumes += times
		}
	}
}

// Clone returns a copy that can be modified independently.
func (n *NodeInfo) Clone() *NodeInfo {
	clone := *n
	clone.nodeResources = new(*n.nodeResources)
	clone.nodeDetails = new(*n.nodeDetails)

	clone.pods.more = maps.Clone(n.pods.more)
	clone.machines.more = maps.Clone(n.machines.more)
	clone.daemons.more = maps.Clone(n.daemons.more)
	clone.mounts = slices.Clone(n.mounts)
	clone.ports = maps.Clone(n.ports)
	for port, holders := range clone.ports {
		clone.ports[port] = slices.Clone(holders)
	}
	return &clone
}

// PortsInUse returns the number of host ports in use, which is the cost of PortHolders.
func (n *NodeInfo) PortsInUse() int { return len(n.ports) }

// PortHolders returns the Pods on the node whose host ports conflict with port.
func (n *NodeInfo) PortHolders(port podinfo.HostPort) []*Placed {
	var all []*Placed
	for used, by := range n.ports {
		if used.Conflicts(port) {
			all = append(all, by...)
		}
	}
	return all
}

// copyFrom copies the fields that plugins need from a Node.
func (n *NodeInfo) copyFrom(object *v1.Node) {
	n.Node = &v1.Node{}
	n.Node.Name = object.Name
	n.Node.Labels = maps.Clone(object.Labels)
	n.Node.Status.DeclaredFeatures = slices.Clone(object.Status.DeclaredFeatures)
	n.Node.Status.Features = object.Status.Features.DeepCopy()
	n.Node.Status.RuntimeHandlers = slices.Clone(object.Status.RuntimeHandlers)

	n.Taints = slices.Clone(object.Spec.Taints)
	n.Tainted = len(object.Spec.Taints) > 0
	n.Unschedulable = object.Spec.Unschedulable
	n.Ready = slices.ContainsFunc(object.Status.Conditions, func(c v1.NodeCondition) bool {
		return c.Type == v1.NodeReady && c.Status == v1.ConditionTrue
	})

	n.MaxPods = podinfo.AmountOf(v1.ResourcePods, *object.Status.Allocatable.Pods())
	n.Allocatable = resourcesOf(slices.DeleteFunc(podinfo.AmountsOf(object.Status.Allocatable), func(one podinfo.ResourceAmount) bool {
		return !podinfo.Counted(v1.ResourceName(one.Name))
	}))
}

// nodeIndex holds the existing nodes, and the missing nodes that Pods or Machines are still
// assigned to. Each node has a slot: a stable small integer that indexes per-node slices.
type nodeIndex struct {
	slots      map[string]int32 // slot by node name
	Slots      []*NodeInfo      // indexed by NodeInfo.Slot; nil for a free slot
	free       []*NodeInfo      // unused entries, available for reuse
	Order      []*NodeInfo      // existing nodes, sorted by name
	topologies *sync.Map        // caches *Topology by label key; cleared when node labels change
}

// NodeOf returns the entry of the named node, or nil. A missing node has an entry while Pods or Machines are
// assigned to it.
func (s *nodeIndex) NodeOf(name string) *NodeInfo {
	if slot, ok := s.slots[name]; ok {
		return s.Slots[slot]
	}
	return nil
}

// find returns a node's index in Order, or where it would be inserted, and reports whether the node exists.
func (s *nodeIndex) find(name string) (int, bool) {
	return slices.BinarySearchFunc(s.Order, name, func(n *NodeInfo, name string) int {
		return cmp.Compare(n.Name, name)
	})
}

// ensureNode returns the named node, creating its entry if necessary.
func (s *nodeIndex) ensureNode(name string) *NodeInfo {
	if n := s.NodeOf(name); n != nil {
		return n
	}

	if len(s.free) == 0 {
		s.grow()
	}
	n := s.free[len(s.free)-1]
	s.free = s.free[:len(s.free)-1]

	// Reset the entry, but keep its slot and its memory.
	*n.nodeResources = nodeResources{nodeDetails: &nodeDetails{}}
	*n = NodeInfo{Name: name, Slot: n.Slot, nodeResources: n.nodeResources}

	s.Slots[n.Slot] = n
	s.slots[name] = n.Slot
	return n
}

// grow adds free slots. It allocates their entries contiguously so that a pass over all nodes reads
// memory in order.
func (s *nodeIndex) grow() {
	// Roughly double the number of slots, so that a small snapshot stays small.
	const maxNewSlots = 256
	count := min(len(s.Slots)+1, maxNewSlots)
	infos := make([]NodeInfo, count)
	resources := make([]nodeResources, count)

	for i := range infos {
		infos[i] = NodeInfo{Slot: int32(len(s.Slots)), nodeResources: &resources[i]}
		s.Slots = append(s.Slots, nil)
		s.free = append(s.free, &infos[i])
	}
	slices.Reverse(s.free) // ensureNode takes the last entry first
}

// set adds or updates a node and returns its entry.
func (s *nodeIndex) set(object *v1.Node) *NodeInfo {
	n := s.ensureNode(object.Name)
	isNew := !n.exists() // until copyFrom sets n.Node
	if isNew {
		i, _ := s.find(n.Name)
		s.Order = slices.Insert(s.Order, i, n)
	}
	if isNew || !maps.Equal(n.Node.Labels, object.Labels) {
		s.topologies.Clear()
	}
	n.copyFrom(object)
	return n
}

// SetNode adds or updates a node.
func (s *Snapshot) SetNode(object *v1.Node) {
	s.generation++
	n := s.set(object)
	s.setImages(n, object.Status.Images)
}

// RemoveNode removes a node. Its Pods stay in the snapshot and count again if the node returns.
func (s *Snapshot) RemoveNode(name string) {
	s.generation++
	i, ok := s.find(name)
	if !ok {
		return
	}

	n := s.Order[i]
	s.Order = slices.Delete(s.Order, i, i+1)
	n.Node = nil // marks the node as missing
	n.Allocatable = Resources{}
	n.MaxPods = 0

	s.topologies.Clear()
	s.setImages(n, nil)
	s.releaseNodeIfUnused(n)
}

// releaseNodeIfUnused frees the slot of a node that does not exist and has nothing assigned to it.
func (s *Snapshot) releaseNodeIfUnused(n *NodeInfo) {
	if n.exists() || n.pods.Count+n.machines.Count > 0 {
		return
	}
	delete(s.slots, n.Name)
	s.Slots[n.Slot] = nil
	s.free = append(s.free, n)
}
