package compare

import (
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
)

// This file compares the nodes that a workload could use if they were all empty. diagnose.Reach ranks that, from best to
// worst: existing nodes, nodes that an autoscaler is known to add, nodes that only scalesFromZero declares, and none.
// room.go compares the free capacity.

// compareReach makes the change fail if it takes away the nodes that a workload needs, even if the workload had no
// room on them.
func (c *Change) compareReach(nodes []inventory.NodeChange) {
	was, is := c.Before.details(), c.After.details()
	keepsClass := c.Before.Class == c.After.Class

	// A Pending workload may only be waiting for the node of its volume to return.
	if was.pending != nil && is.pending != nil && is.pending.volumes > was.pending.volumes { // higher is worse
		c.blameForPending()
	}

	// A workload that already waits for a new kind of node keeps its Reach when the class loses its last node.
	classHadNodes := was.classNodes != nil && !was.classNodes.isEmpty
	classIsEmpty := is.classNodes != nil && is.classNodes.isEmpty
	emptiesClass := keepsClass && classHadNodes && classIsEmpty
	losesLastNode := emptiesClass && was.reach == diagnose.DeclaredNodes
	hasWorseReach := is.reach > was.reach
	if (hasWorseReach || losesLastNode) && !c.stallsEitherWay() {
		c.blameForPending()
		if is.reach == diagnose.DeclaredNodes && is.roomWarning != nil && keepsClass {
			c.failIfEditTakesNodes(nodes)
		}
	}
}

// failIfEditTakesNodes turns the warning that rests on scalesFromZero into a failure if an edit of a node or
// a selector has taken away the nodes, because scalesFromZero would excuse a typo too. Deleting a node is no such edit,
// because scalesFromZero promises that an autoscaler replaces the node.
func (c *Change) failIfEditTakesNodes(nodes []inventory.NodeChange) {
	was, is := c.Before.details(), c.After.details()
	editsNode := slices.ContainsFunc(nodes, func(node inventory.NodeChange) bool { return node.Before != nil && node.After != nil })
	editsSelector := was.fields.selector != is.fields.selector
	keepsNodes := was.classNodes != nil && is.classNodes != nil && is.classNodes.names.IsSuperset(was.classNodes.names)

	classHasNodes := is.classNodes != nil && !is.classNodes.isEmpty
	leavesClassEmpty := (editsNode || editsSelector) && !classHasNodes
	narrowsSelector := editsSelector && !keepsNodes

	switch cause := is.roomWarning.newKind; { // cause is set if the Pod needs a node unlike those that its class has
	case cause == nil && leavesClassEmpty:
		c.setPending(obstacle{Advice: advise.OfEmptiedClass(), cause: &restart.Cause{Kind: restart.CauseNoNode}})
	case cause != nil && (editsNode || narrowsSelector):
		c.setPending(obstacle{Advice: advise.OfNarrowedClass(cause), cause: cause})
	}
}

// setPending replaces the obstacle after the change. It copies the Details, which several Assessments share.
func (c *Change) setPending(pending obstacle) {
	details := c.After.details()
	details.pending = &pending
	details.roomWarning = nil

	c.After.Details = &details
	c.After.Pending = advise.Sentence(pending.Advice)
	c.After.Capacity = ""
}
