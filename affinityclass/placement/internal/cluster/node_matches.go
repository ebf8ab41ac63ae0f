package cluster

import v1 "k8s.io/api/core/v1"

// match is the cached result of Cycle.Matches.
type match uint8

const (
	untested match = iota
	matched
	mismatched
)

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
