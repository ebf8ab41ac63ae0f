package cluster

import (
	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// NodeMatches caches which nodes of a snapshot satisfy a nodeSelector and required node affinity. The Pods of a class have
// the same ones, and a simulation tests them on the same nodes again and again. The zero value is an empty cache. It is not
// safe for concurrent use.
type NodeMatches struct {
	snapshot   *Snapshot
	generation uint64
	byKey      map[string][]match // by PodInfo.NodeConstraintsKey, and then by node slot
}

type match uint8

const (
	untested match = iota
	matched
	mismatched
)

// of returns the entries for the constraints of a Pod, or nil if they are not cached. A change of the snapshot empties the
// cache.
func (m *NodeMatches) of(s *Snapshot, r *podinfo.PodInfo) []match {
	if m == nil || r.NodeConstraintsKey() == "" {
		return nil
	}
	if m.snapshot != s || m.generation != s.generation {
		*m = NodeMatches{snapshot: s, generation: s.generation, byKey: map[string][]match{}}
	}

	entries, ok := m.byKey[r.NodeConstraintsKey()]
	if !ok {
		entries = make([]match, len(s.Slots))
		m.byKey[r.NodeConstraintsKey()] = entries
	}
	return entries
}

// Matches reports whether the node satisfies the Pod's nodeSelector and required node affinity.
// Invalid terms match no node.
func (c *Cycle) Matches(n *NodeInfo) bool {
	if c.matches == nil {
		return c.testNodeConstraints(n)
	}

	entry := &c.matches[n.Slot]
	if *entry == untested {
		*entry = mismatched
		if c.testNodeConstraints(n) {
			*entry = matched
		}
	}
	return *entry == matched
}

func (c *Cycle) testNodeConstraints(n *NodeInfo) bool {
	if !c.Pod.Selects() {
		return true
	}

	// The matcher allocates a map for every node that has a name, so pass it a reused node without one if possible.
	node := n.Node
	if node != nil && c.Pod.AffinityOfLabels() {
		if c.namelessNode == nil {
			c.namelessNode = &v1.Node{}
		}
		c.namelessNode.Labels = node.Labels
		node = c.namelessNode
	}
	ok, _ := c.Pod.NodeAffinity.Match(node)
	return ok
}
