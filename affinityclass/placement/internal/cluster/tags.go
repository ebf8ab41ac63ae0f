package cluster

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// Neighbours are those that a Pod's binary value speaks of, by node, and what the Pod
// sees of them. They are read once a cycle, which costs what the Pod's own namespace
// has of Pods that bear tags.
type Neighbours struct {
	ask    binaryaffinity.Ask
	On     map[int32][]*binaryaffinity.Placed // by node slot, as the next
	Sights map[int32]binaryaffinity.Sight
	Alone  binaryaffinity.Sight // of a node where no neighbour is
	read   int                  // placed Pods looked at
}

// NeighboursRead is how many placed Pods were read for the binary value.
func (c *Cycle) NeighboursRead() int {
	if c.around == nil {
		return 0
	}
	return c.around.read
}

// Neighbours is who is around, read when it is first asked for.
func (c *Cycle) Neighbours() *Neighbours {
	if c.around == nil {
		c.around = c.readNeighbours()
	}
	return c.around
}

func (c *Cycle) readNeighbours() *Neighbours {
	found := &Neighbours{
		ask:    binaryaffinity.Ask{Value: c.Pod.Binary, Asker: c.Pod.Asker()},
		On:     map[int32][]*binaryaffinity.Placed{},
		Sights: map[int32]binaryaffinity.Sight{},
	}
	for group := range c.NamespaceOf(c.Pod.Object.Namespace).tagged {
		if !c.Spend(1 + 4*len(group.Tags)) {
			break
		}
		if !found.Concern(group.Tags) {
			continue
		}
		if !c.Spend(4 * len(group.members)) {
			break
		}
		for _, p := range group.members {
			// A DaemonSet's Pod takes the place of one of another name.
			if replaced := c.Pod.Daemon.Set != "" && c.IsSelf(p); !replaced && !c.isGone(p) {
				found.Meet(p)
			}
		}
	}
	for _, p := range c.added {
		found.Meet(p)
	}
	found.Alone = found.Look(nil)
	for slot, pods := range found.On {
		found.Sights[slot] = found.Look(pods)
	}
	return found
}

// Look is what the Pod sees where these are.
func (of *Neighbours) Look(pods []*binaryaffinity.Placed) binaryaffinity.Sight {
	return of.ask.Look(slices.Values(pods))
}

// Concern says whether the value speaks of one of some sorted tags at all. It spares reading
// those who make no difference, and decides nothing.
func (of *Neighbours) Concern(tags []string) bool {
	bearer := binaryaffinity.Placed{Tags: tags} // they may be thousands, and those of a value are few
	return len(tags) > 0 && slices.ContainsFunc(binaryaffinity.Words(), func(word binaryaffinity.Word) bool {
		return slices.ContainsFunc(of.ask.Value.Tags(word), bearer.Bears)
	})
}

// Meet takes a placed Pod in when it is a neighbour. A Machine is none, since
// kube-scheduler knows nothing of it.
func (of *Neighbours) Meet(p *Placed) {
	if p.Kind != podinfo.Pod || !of.Concern(p.Group.Tags) {
		return
	}
	of.read++
	there := &binaryaffinity.Placed{
		Namespace: p.Group.In.Name, Name: p.Name, UID: string(p.uid), Node: p.Node.Name, Tags: p.Group.Tags,
	}
	if of.ask.Asker.Neighbour(there) {
		of.On[p.Node.Slot] = append(of.On[p.Node.Slot], there)
	}
}

// At is what the Pod sees on a node.
func (of *Neighbours) At(n *NodeInfo) binaryaffinity.Sight {
	if sight, ok := of.Sights[n.Slot]; ok {
		return sight
	}
	return of.Alone
}

// FirstOfGroup are the tags that the Pod requires to be with and bears itself, while no
// neighbour bears them on a node that exists: a Pod whose node is deleted may be told of for a
// while, and nobody can be beside it.
func (c *Cycle) FirstOfGroup() []string {
	around := c.Neighbours()
	return around.ask.FirstOfGroup(c.Pod.Tags, func(tag string) bool {
		for slot, pods := range around.On {
			if c.Slots[slot].Node != nil && slices.ContainsFunc(pods, func(p *binaryaffinity.Placed) bool { return p.Bears(tag) }) {
				return true
			}
		}
		return false
	})
}
