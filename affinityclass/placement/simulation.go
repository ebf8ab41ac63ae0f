package placement

import (
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/filter"
)

// Overlay is a snapshot with some Pods and nodes set or gone. It reads the snapshot and never
// changes it; it is good until the snapshot changes. Its own methods that change it must not
// run while another does.
type Overlay struct {
	// Scheduler is how kube-scheduler is configured; nil for one without a configuration.
	Scheduler *Scheduler

	snapshot *cluster.Snapshot
	changes  []func(*cluster.Overlay) // made anew for each question, which changes more
}

// Overlay is the snapshot with nothing changed yet.
func (s *Snapshot) Overlay() *Overlay { return &Overlay{snapshot: s.Snapshot} }

// Drain is the snapshot with a node that is being drained, once these Pods were evicted.
func (s *Snapshot) Drain(nodeName string, pods []types.NamespacedName, machines ...types.NamespacedName) *Overlay {
	d := s.Overlay()
	d.Drain(nodeName, pods, machines...)
	return d
}

// Drain drains a node, which may be one of several: it is cordoned and a candidate for
// nobody, tolerations or not, and the Pods that were evicted are gone from everywhere. The
// node itself is still there, so its zone and its name still count as domains, as they do for
// kube-scheduler until it is deleted. With no Pods it is the moment when the node is
// cordoned. A Pod of another node among them is taken away as well. The node may be empty:
// then none is drained, and the Pods and Machines are gone all the same.
func (d *Overlay) Drain(nodeName string, pods []types.NamespacedName, machines ...types.NamespacedName) {
	d.changes = append(d.changes, func(o *cluster.Overlay) { o.Drain(nodeName, pods, machines) })
}

// SetNode adds an empty node, in place of any that has its name. What CSI drivers say of
// another node they say of it too, and it has the same devices, all free. Labels are its own:
// one by which the other is told apart, such as the hostname, is to have another value.
func (d *Overlay) SetNode(node *v1.Node, like string) {
	d.changes = append(d.changes, func(o *cluster.Overlay) { o.SetNode(node, like) })
}

// RemoveNode takes a node away, and all that is on it.
func (d *Overlay) RemoveNode(name string) {
	d.changes = append(d.changes, func(o *cluster.Overlay) { o.RemoveNode(name) })
}

// Place puts a Pod or a Machine on a node, if there is one of the name, whatever it takes
// there. One that is placed already moves.
func (d *Overlay) Place(r *Request, nodeName string) {
	d.changes = append(d.changes, func(o *cluster.Overlay) { place(o, r, nodeName) })
}

func (d *Overlay) overlay() *cluster.Overlay {
	o := Options{Scheduler: d.Scheduler}.configure(d.snapshot.NewOverlay(0))
	for _, change := range d.changes {
		change(o)
	}
	return o
}

// Preview says where one request could land, the drained node excepted.
func (d *Overlay) Preview(r *Request, options Options) *Preview {
	return preview(d.overlay(), r, options)
}

// Rank places the requests for the Pods that were evicted, each seeing those placed
// before it, as the function Rank does. What the Pods took of their quotas is
// free again.
func (d *Overlay) Rank(requests []*Request, options Options) []*Preview {
	o := d.overlay()
	for _, r := range requests {
		o.ClaimQuota(r, -1, nil)
	}
	return rank(o, requests, options)
}

// OverQuota is why a quota of its namespace refuses a request on every node alike,
// nil when none does. What the evicted Pods took of it is not given back.
func (d *Overlay) OverQuota(r *Request) *Reason {
	return filter.OverQuota(d.overlay().NewCycle(r, ""))
}

// Reaching is what a node has to match for the volumes and devices that a request has
// already, a selector for each that names nodes. It is read of these themselves, so it does
// not matter which nodes there are. Where the labels that count depend on the node, it is as
// on the one named, which must exist.
func (d *Overlay) Reaching(r *Request, like string) []*v1.NodeSelector {
	o := d.overlay()
	return filter.Reaching(o.NewCycle(r, ""), o.NodeOf(like))
}

// Possible lists the nodes that could take a request whatever becomes of the
// others that are to be placed with it: wherever they land, and in whatever
// order. No node is left out that might serve; some may be listed that would not,
// where that depends on the others. Empty means that no node takes the request as
// things stand, preemption aside.
//
// More Pods never make room, free a port or end an anti-affinity, so these are judged
// as they are. They may be the neighbour that is wanted, and they may fill the
// emptiest domains of a spread, so there the most favourable case counts.
func (d *Overlay) Possible(r *Request, others []*Request) []string {
	o := d.overlay()
	among, c := o.Considered(nil), o.NewCycle(r, "")
	help := make([]*cluster.Placed, len(others))
	for i, other := range others {
		help[i] = o.Assumed(other)
	}
	rows := filter.Asked(c, filter.Plugins(c), among)
	for _, row := range rows {
		if f, depends := row.Plugin.(filter.PreFilterExtensions); depends {
			f.Relax(slices.DeleteFunc(slices.Clone(help), func(p *cluster.Placed) bool { return !c.Knows(p) || !f.Concerns(p) }))
		}
	}
	var names []string
	for _, n := range among {
		if filter.First(rows, n) == nil {
			names = append(names, n.Name)
		}
	}
	return names
}

// OnNode is how requests fare on one node.
type OnNode struct {
	Node    string
	Refused []Refused // by priority; the requests not named here are accepted
}

// Refused is a request that a node does not take once it has taken those before it.
type Refused struct {
	Request int // its place among those given to Together
	Reason  *Reason
}

// Together judges, for each of some nodes by itself, whether all requests could
// run there at once: one after another by priority, each seeing those that the
// node has accepted before. Nodes that do not exist, and the drained one, are
// left out. Quotas are not judged: they hold for every node alike, and Rank
// judges them.
//
// PreFilter is asked once for all nodes, and told of what the node has accepted. So a
// hundred requests on a thousand nodes cost about what a hundred previews do.
func (d *Overlay) Together(requests []*Request, nodes []string) []OnNode {
	o := d.overlay()
	among := o.Considered(append([]string{}, nodes...)) // never nil: that would be all
	pods := simulate(o, requests, among)
	found := make([]OnNode, 0, len(among))
	for _, n := range among {
		found = append(found, onNode(o, pods, n))
	}
	return found
}

// simulated is a request of a simulation.
type simulated struct {
	*cluster.Cycle
	index    int
	placed   *cluster.Placed // as it would be once accepted
	rows     []filter.Row
	concerns []filter.PreFilterExtensions // of those after it
}

// simulate prepares the requests, by priority. A plugin is asked where it has something to
// say by itself, or since a Pod before it may be there.
func simulate(o *cluster.Overlay, requests []*Request, among []*cluster.NodeInfo) []*simulated {
	pods := make([]*simulated, 0, len(requests))
	for _, i := range byPriority(o.Snapshot, requests) {
		p := &simulated{Cycle: o.NewCycle(requests[i], ""), index: i, placed: o.Assumed(requests[i])}
		for _, row := range filter.Plugins(p.Cycle) {
			asked := row.PreFilter(p.Cycle, among)
			if f, depends := row.Plugin.(filter.PreFilterExtensions); depends {
				for _, earlier := range pods {
					if p.Knows(earlier.placed) && f.Concerns(earlier.placed) {
						earlier.concerns, asked = append(earlier.concerns, f), true
					}
				}
			}
			if asked {
				p.rows = append(p.rows, row)
			}
		}
		pods = append(pods, p)
	}
	return pods
}

// onNode adds the Pods to a node one after another, and takes them away again.
func onNode(o *cluster.Overlay, pods []*simulated, n *cluster.NodeInfo) OnNode {
	found, storage := OnNode{Node: n.Name}, o.Storage
	var accepted []*simulated
	for _, p := range pods {
		if reason := filter.First(p.rows, o.Slots[n.Slot]); reason != nil {
			found.Refused = append(found.Refused, Refused{p.index, reason})
			continue
		}
		filter.Reserve(o, p.Pod, n)
		o.AddPod(p.placed, n)
		accepted = append(accepted, p)
		for _, f := range p.concerns {
			f.AddPod(p.placed)
		}
	}
	for _, p := range accepted {
		for _, f := range p.concerns {
			f.RemovePod(p.placed)
		}
		o.RemovePod(p.placed)
	}
	o.Storage = storage
	return found
}
