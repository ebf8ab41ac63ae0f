package cluster

import (
	"slices"

	v1 "k8s.io/api/core/v1"
)

// This file groups nodes into topology domains: sets of nodes with the same value for a label, such
// as a zone.

// NoDomain is the domain of a node that lacks the topology key.
const NoDomain = int32(-1)

// Topology groups nodes into numbered domains by the value of one label.
type Topology struct {
	Values []string // label value of each domain
	of     []int32  // domain of each node slot
}

func (s *nodeIndex) newTopology(key string) *Topology {
	t := &Topology{of: slices.Repeat([]int32{NoDomain}, len(s.Slots))}
	domains := map[string]int32{} // by label value
	for _, n := range s.Order {
		value, ok := n.Node.Labels[key]
		if !ok {
			continue
		}

		domain, known := domains[value]
		if !known {
			domain = int32(len(t.Values))
			domains[value] = domain
			t.Values = append(t.Values, value)
		}
		t.of[n.Slot] = domain
	}
	return t
}

// At returns the node's domain, or NoDomain.
func (t *Topology) At(n *NodeInfo) int32 {
	if int(n.Slot) >= len(t.of) {
		return NoDomain // the slot is newer than the topology, or the topology is empty
	}
	return t.of[n.Slot]
}

// Counts holds one number per domain of a Topology.
type Counts struct {
	*Topology
	In []int64 // indexed by domain
}

// Count returns a Counts with every domain at 0.
func (t *Topology) Count() *Counts { return &Counts{t, make([]int64, len(t.Values))} }

// Add adds amount to the node's domain, if it has one.
func (k *Counts) Add(n *NodeInfo, amount int64) {
	if domain := k.At(n); domain != NoDomain {
		k.In[domain] += amount
	}
}

// Of returns the count for the node's domain, or 0 if it has none.
func (k *Counts) Of(n *NodeInfo) int64 {
	if domain := k.At(n); domain != NoDomain {
		return k.In[domain]
	}
	return 0
}

// Topology returns the domains for a label key. The hostname, zone and region keys are cached until
// node labels change. Other keys are cached for this cycle only.
func (c *Cycle) Topology(key string) *Topology {
	if t, ok := c.topologyCache[key]; ok {
		return t
	}
	if c.Exhausted() {
		return &Topology{} // the result will be discarded
	}

	found, ok := c.topologies.Load(key)
	if !ok {
		found = c.newTopology(key)
	}

	// A Pod's author can invent any number of keys, so only the common ones go into the shared cache. The
	// others are computed in every cycle, and charged to the step limit.
	isWellKnown := key == v1.LabelHostname || key == v1.LabelTopologyZone || key == v1.LabelTopologyRegion
	if isWellKnown {
		c.topologies.Store(key, found)
	} else {
		c.Spend(2 * len(c.Order))
	}

	t, _ := found.(*Topology)
	c.topologyCache[key] = t
	return t
}

// Domains records, for each domain, the first of a set of Pods by namespace and name. That Pod is
// the one named in a reason.
//
// Pods are recorded in two ways. Note is for the Pods that are already scheduled, and keeps only the first of
// each domain. Add is for a Pod that a simulation places temporarily, and keeps each one so that Drop can
// remove it.
type Domains struct {
	Topology *Topology
	noted    []bool // by domain, whether Note recorded a Pod
	// first has only the domains in which Note recorded a Pod. They are usually few, and a cluster has as many domains as
	// nodes if the key is the hostname.
	first map[int32]firstPod
	added []*Placed // Pods added by Add
}

type firstPod struct {
	*Placed
	hasOthers bool // Note recorded more than one Pod in its domain
}

// Domains returns an empty Domains for a label key.
func (c *Cycle) Domains(key string) *Domains {
	t := c.Topology(key)
	c.Spend(1 + len(t.Values)/2)
	return &Domains{Topology: t, noted: make([]bool, len(t.Values)), first: map[int32]firstPod{}}
}

// Note permanently records a scheduled Pod in its domain.
func (d *Domains) Note(p *Placed) {
	domain := d.Topology.At(p.Node)
	if domain == NoDomain {
		return
	}
	d.noted[domain] = true

	first := d.first[domain]
	if first.Placed != nil && first.Placed != p {
		first.hasOthers = true
	}
	if first.Placed == nil || ByName(p, first.Placed) < 0 {
		first.Placed = p
	}
	d.first[domain] = first
}

// Add records a Pod that Drop can remove later.
func (d *Domains) Add(p *Placed) {
	if d.Topology.At(p.Node) != NoDomain {
		d.added = append(d.added, p)
	}
}

// Drop undoes Add.
func (d *Domains) Drop(p *Placed) {
	d.added = slices.DeleteFunc(d.added, func(other *Placed) bool { return other == p })
}

// Any reports whether any domain has a Pod.
func (d *Domains) Any() bool { return len(d.first) > 0 || len(d.added) > 0 }

// In returns the first Pod in the node's domain, or nil.
func (d *Domains) In(n *NodeInfo) *Placed {
	domain := d.Topology.At(n)
	if domain == NoDomain {
		return nil
	}

	var first *Placed
	if d.noted[domain] {
		first = d.first[domain].Placed
	}
	for _, p := range d.added {
		if d.Topology.At(p.Node) == domain && (first == nil || ByName(p, first) < 0) {
			first = p
		}
	}
	return first
}

// Only reports whether the node's domain has no Pod other than p.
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

	return !d.noted[domain] || d.first[domain] == firstPod{Placed: p}
}
