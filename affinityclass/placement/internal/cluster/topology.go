package cluster

import (
	"slices"

	v1 "k8s.io/api/core/v1"
)

// NoDomain is the domain of a node without the key.
const NoDomain = int32(-1)

// Topology divides the nodes into domains by the value of one label.
type Topology struct {
	Values []string // by domain
	of     []int32  // by node slot
}

func (s *nodes) newTopology(key string) *Topology {
	t, domains := &Topology{of: slices.Repeat([]int32{NoDomain}, len(s.Slots))}, map[string]int32{}
	for _, n := range s.Order {
		value, ok := n.Node.Labels[key]
		if !ok {
			continue
		}
		domain, known := domains[value]
		if !known {
			domain = int32(len(t.Values))
			domains[value], t.Values = domain, append(t.Values, value)
		}
		t.of[n.Slot] = domain
	}
	return t
}

// At is the domain of a node, or none.
func (t *Topology) At(n *NodeInfo) int32 {
	if int(n.Slot) >= len(t.of) {
		return NoDomain
	}
	return t.of[n.Slot]
}

// Counts is a number for each domain of a key.
type Counts struct {
	*Topology
	In []int64 // by domain
}

// Count begins one at 0.
func (t *Topology) Count() *Counts { return &Counts{t, make([]int64, len(t.Values))} }

// Add adds to that of a node's domain, where it has one.
func (k *Counts) Add(n *NodeInfo, amount int64) {
	if domain := k.At(n); domain != NoDomain {
		k.In[domain] += amount
	}
}

// Of is that of a node's domain, and 0 of a node without one.
func (k *Counts) Of(n *NodeInfo) int64 {
	if domain := k.At(n); domain != NoDomain {
		return k.In[domain]
	}
	return 0
}

// Topology returns the domains of a key. Those of the keys that everybody uses are kept
// until a node changes its labels, others for this cycle.
func (c *Cycle) Topology(key string) *Topology {
	if t, ok := c.made[key]; ok {
		return t
	}
	if c.Exhausted() {
		return &Topology{} // whatever is found is no answer
	}
	kept := key == v1.LabelHostname || key == v1.LabelTopologyZone || key == v1.LabelTopologyRegion
	found, ok := c.topologies.Load(key)
	if !ok {
		found = c.newTopology(key)
	}
	if kept {
		c.topologies.Store(key, found)
	} else {
		c.Spend(2 * len(c.Order))
	}
	t, _ := found.(*Topology)
	c.made[key] = t
	return t
}

// Domains is, by domain, the first of some Pods by namespace and name: who is named
// when the domain is refused or accepted.
type Domains struct {
	Topology *Topology
	pods     []*Placed
	several  []bool // more than one
	found    bool
	added    []*Placed // by AddPod
}

// Domains are those of a key, with nobody noted in them yet.
func (c *Cycle) Domains(key string) *Domains {
	t := c.Topology(key)
	c.Spend(1 + len(t.Values)/2)
	return &Domains{Topology: t, pods: make([]*Placed, len(t.Values)), several: make([]bool, len(t.Values))}
}

// Note notes a placed Pod in its domain.
func (d *Domains) Note(p *Placed) {
	domain := d.Topology.At(p.Node)
	if domain == NoDomain {
		return
	}
	d.found = true
	first := d.pods[domain]
	d.several[domain] = d.several[domain] || first != nil && first != p
	if first == nil || ByName(p, first) < 0 {
		d.pods[domain] = p
	}
}

// Add notes a Pod that Drop may take away again.
func (d *Domains) Add(p *Placed) {
	if d.Topology.At(p.Node) != NoDomain {
		d.added = append(d.added, p)
	}
}

// Drop takes an added Pod away again.
func (d *Domains) Drop(p *Placed) {
	d.added = slices.DeleteFunc(d.added, func(other *Placed) bool { return other == p })
}

// Any says whether some Pod was noted in some domain.
func (d *Domains) Any() bool { return d.found || len(d.added) > 0 }

// In is the first that was noted in the domain of a node; nil for nobody.
func (d *Domains) In(n *NodeInfo) *Placed {
	domain := d.Topology.At(n)
	if domain == NoDomain {
		return nil
	}
	first := d.pods[domain]
	for _, p := range d.added {
		if d.Topology.At(p.Node) == domain && (first == nil || ByName(p, first) < 0) {
			first = p
		}
	}
	return first
}

// Only says whether nobody but p was noted in the domain of a node.
func (d *Domains) Only(n *NodeInfo, p *Placed) bool {
	domain := d.Topology.At(n)
	if domain == NoDomain {
		return true
	}
	for _, other := range d.added {
		if other != p && d.Topology.At(other.Node) == domain {
			return false
		}
	}
	return d.pods[domain] == nil || d.pods[domain] == p && !d.several[domain]
}
