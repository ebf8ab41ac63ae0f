package cluster

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// NodeInfo is what filters and scores read of a node, and the sum of what is on it.
// Each plugin passes over all nodes, and most read no more than a flag or the slot: what few of
// them read is apart, so that the rest stays in the processor's caches. BenchmarkGrowth carries it.
type NodeInfo struct {
	Name string
	// Node has the name, the labels and the declared features; nil while the node is known only
	// because something is placed on it.
	Node          *v1.Node
	Slot          int32
	Ready         bool
	Unschedulable bool
	Tainted       bool
	drained       bool // a candidate for nobody, tolerations or not
	*room
}

// room is what the plugins of resources read.
type room struct {
	MaxPods     int64 // that it takes
	Allocatable Resources
	pods        Load // what they take of it
	*details
}

type details struct {
	machines Load // what they take of it
	Taints   []v1.Taint
	ports    map[podinfo.HostPort][]*Placed
	mounts   []*Placed // with volumes that may tie a Pod to nodes
	images   []*image  // that are on it
}

func (n *NodeInfo) load(of podinfo.Kind) *Load {
	if of == podinfo.Machine {
		return &n.machines
	}
	return &n.pods
}

// add counts a Pod on the node.
func (n *NodeInfo) add(p *Placed) {
	n.load(p.Kind).add(&p.Usage, 1)
	if p.Extra == nil {
		return
	}
	for _, port := range p.Extra.ports {
		if n.ports == nil {
			n.ports = map[podinfo.HostPort][]*Placed{}
		}
		if by := n.ports[port]; len(by) == 0 || by[len(by)-1] != p { // sidecars may repeat a port
			n.ports[port] = append(by, p)
		}
	}
	if len(p.Extra.Volumes) > 0 {
		n.mounts = append(n.mounts, p)
	}
}

// remove takes back what add did.
func (n *NodeInfo) remove(p *Placed) {
	n.load(p.Kind).add(&p.Usage, -1)
	if p.Extra == nil {
		return
	}
	for _, port := range p.Extra.ports {
		if n.ports[port] = without(n.ports[port], p); len(n.ports[port]) == 0 {
			delete(n.ports, port)
		}
	}
	if len(p.Extra.Volumes) > 0 {
		n.mounts = without(n.mounts, p)
	}
}

// Clone is one that may be changed.
func (n *NodeInfo) Clone() *NodeInfo {
	next := *n
	next.room = new(*n.room)
	next.details = new(*n.details)
	next.ports, next.mounts = maps.Clone(n.ports), slices.Clone(n.mounts)
	for port, by := range next.ports {
		next.ports[port] = slices.Clone(by)
	}
	next.pods.more, next.machines.more = maps.Clone(n.pods.more), maps.Clone(n.machines.more)
	return &next
}

// PortsInUse is how many PortHolders looks at.
func (n *NodeInfo) PortsInUse() int { return len(n.ports) }

// PortHolders are those on the node that exclude a port.
func (n *NodeInfo) PortHolders(port podinfo.HostPort) []*Placed {
	var all []*Placed
	for used, by := range n.ports {
		if used.Conflicts(port) {
			all = append(all, by...)
		}
	}
	return all
}

// read takes what filters and scores read of a node.
func (n *NodeInfo) read(object *v1.Node) {
	n.Node = &v1.Node{}
	n.Node.Name, n.Node.Labels = object.Name, maps.Clone(object.Labels)
	n.Node.Status.DeclaredFeatures = slices.Clone(object.Status.DeclaredFeatures)
	n.Taints, n.Tainted = slices.Clone(object.Spec.Taints), len(object.Spec.Taints) > 0
	n.Unschedulable = object.Spec.Unschedulable
	n.Ready = slices.ContainsFunc(object.Status.Conditions, func(c v1.NodeCondition) bool {
		return c.Type == v1.NodeReady && c.Status == v1.ConditionTrue
	})
	n.MaxPods = object.Status.Allocatable.Pods().Value()
	n.Allocatable = resourcesOf(slices.DeleteFunc(podinfo.AmountsOf(object.Status.Allocatable), func(one podinfo.ResourceAmount) bool {
		return !podinfo.Counted(v1.ResourceName(one.Name))
	}))
}

// nodes are those that there are, and those that are known only because something is
// placed on them.
type nodes struct {
	slots      map[string]int32 // by name
	Slots      []*NodeInfo      // by NodeInfo.Slot; nil where free
	free       []*NodeInfo      // to be used again, with their slots
	Order      []*NodeInfo      // nodes that exist, by name
	topologies *sync.Map        // *Topology by key, until a node changes its labels
}

// NodeOf is the node of a name; nil where there is none.
func (s *nodes) NodeOf(name string) *NodeInfo {
	if slot, ok := s.slots[name]; ok {
		return s.Slots[slot]
	}
	return nil
}

// find is the place of a node in the order, and whether it exists.
func (s *nodes) find(name string) (int, bool) {
	return slices.BinarySearchFunc(s.Order, name, func(n *NodeInfo, name string) int {
		return cmp.Compare(n.Name, name)
	})
}

// node is the one of a name, new where there is none.
func (s *nodes) node(name string) *NodeInfo {
	if n := s.NodeOf(name); n != nil {
		return n
	}
	if len(s.free) == 0 {
		s.grow()
	}
	n := s.free[len(s.free)-1]
	*n.room = room{details: &details{}}
	*n = NodeInfo{Name: name, Slot: n.Slot, room: n.room}
	s.free, s.Slots[n.Slot], s.slots[name] = s.free[:len(s.free)-1], n, n.Slot
	return n
}

// grow adds free slots. Their nodes lie side by side, so that a pass over all of them reads
// memory in order: BenchmarkGrowth carries it.
func (s *nodes) grow() {
	many := min(len(s.Slots)+1, 256)
	infos, rooms := make([]NodeInfo, many), make([]room, many)
	for i := range infos {
		infos[i] = NodeInfo{Slot: int32(len(s.Slots)), room: &rooms[i]}
		s.Slots, s.free = append(s.Slots, nil), append(s.free, &infos[i])
	}
	slices.Reverse(s.free)
}

// set records what a node says of itself.
func (s *nodes) set(object *v1.Node) *NodeInfo {
	n := s.node(object.Name)
	if n.Node == nil {
		i, _ := s.find(n.Name)
		s.Order = slices.Insert(s.Order, i, n)
	}
	if n.Node == nil || !maps.Equal(n.Node.Labels, object.Labels) {
		s.topologies.Clear()
	}
	n.read(object)
	return n
}

// SetNode records a node, new or changed.
func (s *Snapshot) SetNode(object *v1.Node) {
	s.generation++
	s.setImages(s.set(object), object.Status.Images)
}

// RemoveNode forgets a node. What is placed on it stays known and counts again
// when the node is back.
func (s *Snapshot) RemoveNode(name string) {
	s.generation++
	i, ok := s.find(name)
	if !ok {
		return
	}
	n := s.Order[i]
	s.Order = slices.Delete(s.Order, i, i+1)
	n.Node, n.Allocatable, n.MaxPods = nil, Resources{}, 0
	s.topologies.Clear()
	s.setImages(n, nil)
	s.release(n)
}

// release forgets a node that neither exists nor bears anything.
func (s *Snapshot) release(n *NodeInfo) {
	if n.Node != nil || n.pods.Count+n.machines.Count > 0 {
		return
	}
	delete(s.slots, n.Name)
	s.Slots[n.Slot] = nil
	s.free = append(s.free, n)
}
