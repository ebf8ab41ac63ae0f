package cluster

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// This file finds, for each node, the Pods whose tags matter to the binary affinity annotation of
// the Pod being placed. The annotation requires or prefers a node with, or without, Pods that have
// certain tags.
//
// readNeighbours does all the work, once for each cycle. It skips the Pods whose tags the annotation does not
// mention (Concern), files the others under their nodes (Meet), and evaluates the annotation for each node
// (Evaluate). The result for one node is a binaryaffinity.NodeResult, which At returns.

// Neighbours holds the Pods that are relevant to a request's binary affinity, and the result for
// each node. It is built once per cycle, at a cost proportional to the tagged Pods in the request's
// namespace.
type Neighbours struct {
	ask     binaryaffinity.Request              // the request's annotation, and the identity of its Pod
	On      map[int32][]*binaryaffinity.Placed  // the neighbours on each node, by node slot
	Results map[int32]binaryaffinity.NodeResult // the result for each node that has neighbours, by node slot
	Alone   binaryaffinity.NodeResult           // result for a node without neighbours
	read    int                                 // number of scheduled Pods examined
}

// NeighboursRead returns the number of scheduled Pods examined for binary affinity.
func (c *Cycle) NeighboursRead() int {
	if c.neighbours == nil {
		return 0
	}
	return c.neighbours.read
}

// Neighbours returns the request's binary affinity neighbours, loading them on first use.
func (c *Cycle) Neighbours() *Neighbours {
	if c.neighbours == nil {
		c.neighbours = c.readNeighbours()
	}
	return c.neighbours
}

func (c *Cycle) readNeighbours() *Neighbours {
	found := &Neighbours{
		ask:     binaryaffinity.Request{Value: c.Pod.Binary, Requester: c.Pod.Requester()},
		On:      map[int32][]*binaryaffinity.Placed{},
		Results: map[int32]binaryaffinity.NodeResult{},
	}

	// Collect the tagged Pods of the snapshot. A group holds the Pods with equal labels. Spend charges the work to
	// the step limit. Once that is exceeded, the caller discards the result, so the loop can stop.
	const stepsPerTag, stepsPerPod = 4, 4
	for group := range c.NamespaceOf(c.Pod.Object.Namespace).tagged {
		if !c.Spend(1 + stepsPerTag*len(group.Tags)) {
			break
		}
		if !found.Concern(group.Tags) {
			continue
		}
		if !c.Spend(stepsPerPod * len(group.members)) {
			break
		}

		for _, p := range group.members {
			// A Pod is not its own neighbour. Meet recognizes the Pod itself, but not the Pod that a DaemonSet's
			// new Pod replaces, because that has another name.
			replaced := isDaemonPod(c.Pod) && c.IsSelf(p)
			if !replaced && !c.isGone(p) {
				found.Meet(p)
			}
		}
	}

	// Collect the Pods that a simulation has placed in the overlay, unless it has removed them again (isGone).
	for _, p := range c.added.all {
		if !c.isGone(p) {
			found.Meet(p)
		}
	}

	// Evaluate each node once. All nodes without neighbours share one result.
	found.Alone = found.Evaluate(nil)
	for slot, pods := range found.On {
		found.Results[slot] = found.Evaluate(pods)
	}
	return found
}

// Evaluate evaluates the request's binary affinity against the given Pods.
func (of *Neighbours) Evaluate(pods []*binaryaffinity.Placed) binaryaffinity.NodeResult {
	return of.ask.Evaluate(slices.Values(pods))
}

// Concern reports whether the request's annotation mentions any of the sorted tags. It is only an
// optimization for skipping irrelevant Pods.
func (of *Neighbours) Concern(tags []string) bool {
	// A Pod can have thousands of tags and an annotation has few, so look up the annotation's tags.
	tagged := binaryaffinity.Placed{Tags: tags}
	return len(tags) > 0 && slices.ContainsFunc(binaryaffinity.Words(), func(word binaryaffinity.Word) bool {
		return slices.ContainsFunc(of.ask.Value.Tags(word), tagged.HasTag)
	})
}

// Meet adds p if it is a neighbour. Machines are never neighbours, because kube-scheduler does not
// see them.
func (of *Neighbours) Meet(p *Placed) {
	if p.Kind != podinfo.Pod || !of.Concern(p.Group.Tags) {
		return
	}

	of.read++
	candidate := &binaryaffinity.Placed{
		Namespace: p.Group.In.Name, Name: p.Name, UID: string(p.uid), Node: p.Node.Name, Tags: p.Group.Tags,
	}
	isNeighbour := of.ask.Requester.Neighbour(candidate) // in the same namespace, and not the Pod itself
	if isNeighbour {
		of.On[p.Node.Slot] = append(of.On[p.Node.Slot], candidate)
	}
}

// At returns the binary affinity result for a node.
func (of *Neighbours) At(n *NodeInfo) binaryaffinity.NodeResult {
	if result, ok := of.Results[n.Slot]; ok {
		return result
	}
	return of.Alone
}

// FirstOfGroup returns the required tags that the Pod has itself and that no neighbour has.
//
// A neighbour counts only if its node exists. A Pod can outlive its deleted node for a while, but nothing
// can be scheduled next to it.
func (c *Cycle) FirstOfGroup() []string {
	neighbours := c.Neighbours()
	return neighbours.ask.FirstOfGroup(c.Pod.Tags, func(tag string) bool {
		for slot, pods := range neighbours.On {
			if c.Slots[slot].exists() && slices.ContainsFunc(pods, func(p *binaryaffinity.Placed) bool { return p.HasTag(tag) }) {
				return true
			}
		}
		return false
	})
}
