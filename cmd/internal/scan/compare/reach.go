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
	if c.losesAccessToVolume() {
		c.blameForPending()
	}
	if !c.losesNodes() || c.stallsEitherWay() {
		return
	}

	c.blameForPending()
	if pending, found := c.findEditThatTakesNodes(nodes); found {
		c.After.setObstacle(pending)
	}
}

// losesAccessToVolume reports whether a workload is Pending on both sides, and is further from its volume after the
// change. Before the change, it may only have been waiting for the node of that volume to return.
func (c *Change) losesAccessToVolume() bool {
	was, is := c.Before.details(), c.After.details()
	staysPending := was.pending != nil && is.pending != nil
	return staysPending && is.pending.volumes > was.pending.volumes // higher is worse
}

// losesNodes reports whether the workload has a worse Reach after the change, or its class loses its last node.
func (c *Change) losesNodes() bool {
	was, is := c.Before.details(), c.After.details()
	hasWorseReach := is.reach > was.reach

	// A workload that already waits for a new kind of node keeps its Reach when the class loses its last node.
	emptiesClass := c.Before.Class == c.After.Class && was.classNodes.state == classHasNodes && is.classNodes.state == classIsEmpty
	return hasWorseReach || emptiesClass && was.reach == diagnose.DeclaredNodes
}

// findEditThatTakesNodes returns the obstacle of a workload that now relies on scalesFromZero, if an edit of a node or of
// its class's selector has taken away its nodes. Such a workload would otherwise only get a warning, so scalesFromZero
// would excuse a typo too. Deleting a node is no such edit, because scalesFromZero promises that an autoscaler replaces it.
func (c *Change) findEditThatTakesNodes(nodes []inventory.NodeChange) (pending obstacle, found bool) {
	was, is := c.Before.details(), c.After.details()
	reliesOnScalesFromZero := is.reach == diagnose.DeclaredNodes && is.roomWarning != nil
	if !reliesOnScalesFromZero || c.Before.Class != c.After.Class {
		return obstacle{}, false
	}

	editsNode := slices.ContainsFunc(nodes, inventory.NodeChange.IsEdit)
	editsSelector := was.fields.selector != is.fields.selector

	// The class may still have nodes, but the Pod needs one that is unlike those.
	cause := is.roomWarning.newKind
	if needsNewKind := cause != nil; needsNewKind {
		narrowsSelector := editsSelector && !is.classNodes.includes(was.classNodes)
		if editsNode || narrowsSelector {
			return obstacle{Advice: advise.OfNarrowedClass(cause), cause: cause}, true
		}
		return obstacle{}, false
	}

	if (editsNode || editsSelector) && is.classNodes.state != classHasNodes {
		return obstacle{Advice: advise.OfEmptiedClass(), cause: &restart.Cause{Kind: restart.CauseNoNode}}, true
	}
	return obstacle{}, false
}
