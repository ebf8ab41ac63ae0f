package placement

import (
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/filter"
)

// Constraint is the answer of Constrain: what the stages that are about the node
// alone left, and what the binary value's requirements left of that.
type Constraint struct {
	Total  int // nodes there are
	Before int // nodes left before the stage affinity_constraints
	Left   int // nodes left after it
	// Stages are node_name, unschedulable, node_selector, taints and
	// affinity_constraints, up to the one that left nothing.
	Stages []Stage
	// FirstOfGroup are the tags that the Pod requires to be with and bears
	// itself, while no placed Pod of its namespace bears them on a node that
	// exists: it would begin a
	// group of its own like, and waits for its own like. Sorted.
	FirstOfGroup []string
	// Neighbours is how many placed Pods were read.
	Neighbours int
	// Cut says that there was too much to look at: nothing else is known then.
	Cut bool
}

// constrainSteps bounds what Constrain costs: thirty times what a common Pod does on 15,000 nodes.
const constrainSteps = 30_000_000

// Broken says that it is the requirements that leave no node: those before them
// left some. A node that another stage dropped says nothing about them, so with
// none left before them the answer is no.
func (c *Constraint) Broken() bool { return c.Before > 0 && c.Left == 0 }

// Refused are the nodes that the requirements dropped, by name; all of them when
// Broken, of those left before.
func (c *Constraint) Refused() []Drop {
	if last := len(c.Stages) - 1; last >= 0 && c.Stages[last].Name == filter.StageTags {
		return c.Stages[last].Dropped
	}
	return nil
}

// Reasons aggregates every dropped node as Preview.Reasons does, those of the
// stages before too: "2 node(s): require_with_tag web: no Pod there bears it".
func (c *Constraint) Reasons() []string { return (&Preview{Stages: c.Stages}).Reasons() }

// Constrain asks whether the binary value of a Pod leaves it a node, for the
// state check of its admission: the stages node_name, unschedulable,
// node_selector and taints, then affinity_constraints. Capacity is not looked at
// and nothing is scored, since a shortage is no conflict. It is nil, and no node
// and no neighbour was read, when the value requires nothing. Nodes and bearers
// of the tags are all that it reads, so a snapshot of these alone is enough.
func (s *Snapshot) Constrain(request *Request) *Constraint {
	if !request.Binary.Requires() {
		return nil
	}
	c := s.NewOverlay(constrainSteps).NewCycle(request, "")
	stages, left := filter.Run(c, filter.OfTags(), s.Order, false)
	found := &Constraint{Total: len(s.Order), Left: len(left), Stages: stages, Neighbours: c.NeighboursRead()}
	found.Before = found.Left + len(found.Refused())
	found.FirstOfGroup = c.FirstOfGroup()
	if c.Exhausted() {
		return &Constraint{Cut: true}
	}
	return found
}

// Requires are the requirements of a request that a placed Pod meets, for people: tags that
// it has to be with, and terms of its Pod affinity. Others may meet them as well.
func (s *Snapshot) Requires(r *Request, of *v1.Pod) []string {
	var met []string
	if r.Object.Namespace == of.Namespace {
		tags := binaryaffinity.TagsOf(of.Labels)
		for _, tag := range r.Binary.RequireWith {
			if slices.Contains(tags, tag) {
				met = append(met, string(binaryaffinity.RequireWith)+" "+tag)
			}
		}
	}
	in := s.NewOverlay(0).NamespaceOf(of.Namespace)
	for _, t := range r.RequiredAffinity {
		if t.Reaches(&in.Namespace) && t.Selector.Matches(labels.Set(of.Labels)) {
			met = append(met, t.Text)
		}
	}
	return met
}

// Unfit is why a request that has a node could not enter it now, by what the node is: labels
// that were changed, and NoExecute taints. Room is not looked at, nor taints that only keep
// new Pods away. It is nil where nothing is in the way, and of a node that is not known.
func (s *Snapshot) Unfit(r *Request) []*Reason {
	o := s.NewOverlay(0)
	n := o.NodeOf(r.NodeName)
	if n == nil || n.Node == nil {
		return nil
	}
	return filter.Unfit(o.NewCycle(r, ""), n)
}
