package cluster

import (
	"maps"
	"slices"
	"sync"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// Overlay is a Snapshot with some Pods and nodes set or gone. It reads the snapshot and
// never changes it, and is good until the snapshot changes.
type Overlay struct {
	*Snapshot
	*nodes  // those of the snapshot, until one is changed
	added   []*Placed
	gone    map[*Placed]struct{}
	drains  bool                           // some node is drained
	claimed map[objectKey]map[string]int64 // what was added to a quota
	// Storage is what is known of volumes, with the claims that were bound since.
	Storage *StorageView
	// Scheduler is who places Pods.
	Scheduler *Scheduler
	// CountPods makes Pods the neighbours and the load of Machines, too.
	CountPods bool

	// Done, once it is closed, leaves no steps; it counts where there is a limit.
	Done <-chan struct{}

	limit, spent int64 // steps that one call may take and has taken; no limit is 0
}

// NewOverlay begins with nothing changed.
func (s *Snapshot) NewOverlay(limit int64) *Overlay {
	return &Overlay{
		Snapshot: s, nodes: s.nodes, Storage: &StorageView{store: s.storage}, Scheduler: unconfigured, limit: limit,
		gone: map[*Placed]struct{}{}, claimed: map[objectKey]map[string]int64{},
	}
}

// Spend takes steps before the work is done, and is false once there are none left:
// then the work is left undone, and what was found so far is no answer. A step is about
// what it costs to look at one node or one placed Pod once. Steps are counted and not
// timed, so that without Done the same question of the same snapshot is always answered or always cut
// short.
func (o *Overlay) Spend(steps int) bool {
	o.spent += int64(steps)
	return !o.Exhausted()
}

// Exhausted says that more steps were asked for than there were.
func (o *Overlay) Exhausted() bool { return o.limit > 0 && (o.spent > o.limit || o.done()) }

func (o *Overlay) done() bool {
	select {
	case <-o.Done:
		return true
	default:
		return false
	}
}

// edit is a node that may be changed: the overlay's own, in place of the snapshot's.
func (o *Overlay) edit(n *NodeInfo) *NodeInfo {
	if o.nodes == o.Snapshot.nodes {
		own := *o.nodes
		own.Slots, own.Order = slices.Clone(own.Slots), slices.Clone(own.Order)
		o.nodes = &own
	}
	own := o.Slots[n.Slot]
	if int(n.Slot) < len(o.Snapshot.Slots) && own == o.Snapshot.Slots[n.Slot] {
		own = own.Clone()
		o.Slots[n.Slot] = own
		if i, exists := o.find(n.Name); exists {
			o.Order[i] = own
		}
	}
	return own
}

// NamespaceOf is a namespace as the snapshot has it, or one that it has never heard of.
func (o *Overlay) NamespaceOf(name string) *namespace {
	if ns, ok := o.namespaces[name]; ok {
		return ns
	}
	return &namespace{Namespace: podinfo.Namespace{Name: name}}
}

// Place adds a Pod to a node for those that come after it, in place of itself where it
// is placed already.
func (o *Overlay) Place(r *podinfo.PodInfo, on string) {
	o.evict(o.itself(r))
	p := o.Assumed(r)
	o.AddPod(p, o.NodeOf(on))
	o.added = append(o.added, p)
}

// Assumed is a Pod as it would be placed, on no node yet.
func (o *Overlay) Assumed(r *podinfo.PodInfo) *Placed {
	p := &Placed{
		Name: r.Object.Name, uid: r.UID, Kind: r.Kind,
		Group: &labelGroup{In: o.NamespaceOf(r.Object.Namespace), Labels: newLabelSet(r.Labels), Tags: r.Tags},
		Usage: Load{Count: 1, Resources: resourcesOf(r.Requests), NonZero: r.NonZero, Pinned: r.Pinned},
		Extra: &extra{ports: r.Ports, Volumes: r.Volumes},
	}
	if r.Kind == podinfo.Pod {
		for _, t := range r.PlacedTerms {
			p.Extra.Terms = append(p.Extra.Terms, &sharedTerm{Term: t})
		}
	}
	return p
}

// AddPod counts what a Pod takes of a node.
func (o *Overlay) AddPod(p *Placed, n *NodeInfo) {
	p.Node = o.edit(n)
	p.Node.add(p)
}

// RemovePod takes back what AddPod did.
func (o *Overlay) RemovePod(p *Placed) { p.Node.remove(p) }

// evict takes what is placed from where it is.
func (o *Overlay) evict(p *Placed) {
	if p != nil && !o.isGone(p) {
		o.gone[p] = struct{}{}
		o.edit(p.Node).remove(p)
	}
}

func (o *Overlay) isGone(p *Placed) bool {
	_, gone := o.gone[p]
	return gone
}

// itself is the Pod as it is placed already, or nil: a Pod is never its own neighbour,
// and a DaemonSet's next Pod takes the place of the one there. UIDs tell Pods of one name
// apart.
func (o *Overlay) itself(r *podinfo.PodInfo) *Placed {
	var p *Placed
	key := types.NamespacedName{Namespace: r.Object.Namespace, Name: r.Object.Name}
	switch {
	case r.Daemon.Set != "":
		p = o.daemons.at(r.Daemon)
	case r.Generated:
	case r.Kind == podinfo.Machine:
		p = o.machines[key]
	default:
		p = o.pods[key]
	}
	if p == nil || o.isGone(p) || r.Daemon.Set == "" && p.uid != "" && r.UID != "" && p.uid != r.UID {
		return nil
	}
	return p
}

// Considered are the nodes that may become candidates, by name: all, or those of a list when
// there is one, and never a drained one.
func (o *Overlay) Considered(only []string) []*NodeInfo {
	if only == nil && !o.drains {
		return o.Order
	}
	names := slices.Sorted(slices.Values(only))
	return slices.DeleteFunc(slices.Clone(o.Order), func(n *NodeInfo) bool {
		_, named := slices.BinarySearch(names, n.Name)
		return n.drained || only != nil && !named
	})
}

// Drain cordons a node for everybody, and takes Pods and Machines away.
func (o *Overlay) Drain(nodeName string, pods, machines []types.NamespacedName) {
	if i, ok := o.find(nodeName); ok {
		o.edit(o.Order[i]).drained, o.drains = true, true
	}
	for _, key := range pods {
		o.evict(o.pods[key])
	}
	for _, key := range machines {
		o.evict(o.machines[key])
	}
	o.Storage = o.Storage.Left(pods)
}

// SetNode adds an empty node in place of any that has its name. What CSI drivers say of
// another node they say of it too, and it has the same devices, all free.
func (o *Overlay) SetNode(object *v1.Node, like string) {
	o.RemoveNode(object.Name)
	o.set(object)
	o.Storage = o.Storage.withNode(object, like)
}

// RemoveNode takes a node away, and all that is on it.
func (o *Overlay) RemoveNode(name string) {
	// It has no free nodes: they are the snapshot's, and would be written to.
	o.nodes = &nodes{slots: maps.Clone(o.slots), Slots: slices.Clone(o.Slots), Order: slices.Clone(o.Order), topologies: &sync.Map{}}
	n := o.NodeOf(name)
	if n == nil {
		return
	}
	o.added = slices.DeleteFunc(o.added, func(p *Placed) bool { return p.Node == n })
	for _, placed := range []map[types.NamespacedName]*Placed{o.pods, o.machines} {
		for _, p := range placed {
			if p.Node.Slot == n.Slot {
				o.evict(p)
			}
		}
	}
	if i, exists := o.find(name); exists {
		o.Order = slices.Delete(o.Order, i, i+1)
	}
	delete(o.slots, name) // its slot stays taken, by those who were there
}
