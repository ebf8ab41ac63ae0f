package cluster

import v1 "k8s.io/api/core/v1"

// NodeMatches caches, by node slot, which nodes satisfy some constraints on their labels. If it is nil, it caches nothing.
type NodeMatches []match

type match uint8

const (
	untested match = iota
	matched
	mismatched
)

// Of returns the result of test for a node, and calls test only if it is not cached.
func (m NodeMatches) Of(n *NodeInfo, test func(*NodeInfo) bool) bool {
	if m == nil {
		return test(n)
	}

	entry := &m[n.Slot]
	if *entry == untested {
		*entry = mismatched
		if test(n) {
			*entry = matched
		}
	}
	return *entry == matched
}

// Matches reports whether the node satisfies the Pod's nodeSelector and required node affinity.
// Invalid terms match no node.
func (c *Cycle) Matches(n *NodeInfo) bool { return c.matches.Of(n, c.testNodeConstraints) }

// VolumeMatches returns the cache for the node affinity of a volume. The volumes of a zone share it.
func (c *Cycle) VolumeMatches(affinity *v1.NodeSelector) NodeMatches {
	if c.Cache == nil || !c.hasSnapshotLabels() {
		return nil
	}
	key, err := affinity.Marshal()
	if err != nil {
		return nil
	}
	return c.Cache.ensureMatches(c.Cache.volumeMatches, string(key))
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
