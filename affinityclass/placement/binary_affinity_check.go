package placement

import (
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/filter"
)

// This file checks whether any node satisfies a Pod's binary affinity annotation, which requires a
// node with, or without, Pods that have certain tags.

// Constraint is the result of Constrain. It shows how many nodes pass the filters on node
// properties, and how many of those satisfy the binary affinity requirements.
type Constraint struct {
	Total  int // nodes in the snapshot
	Before int // nodes left before the stage affinity_constraints
	Left   int // nodes left after it
	// Stages lists node_name, unschedulable, node_selector, taints and affinity_constraints, up to
	// the first stage that left no node.
	Stages []Stage
	// FirstOfGroup lists, sorted, the required tags that the Pod has itself but that no Pod of its
	// namespace has on an existing node. The Pod would be the first of its group, so it cannot be
	// scheduled.
	FirstOfGroup []string
	// Neighbours is the number of scheduled Pods that were examined.
	Neighbours int
	// Cut is true if the step limit was exceeded. All other fields are then zero.
	Cut bool
}

// maxConstrainSteps limits the work of Constrain to about 30 times what a typical Pod needs on
// 15,000 nodes.
const maxConstrainSteps = 30_000_000

// Broken reports whether the binary affinity requirements dropped all the remaining nodes. It is
// false if the earlier stages had already left none.
func (c *Constraint) Broken() bool { return c.Before > 0 && c.Left == 0 }

// Refused returns the nodes that the binary affinity requirements dropped, sorted by name.
func (c *Constraint) Refused() []Drop {
	// The stage for binary affinity is the last one, unless an earlier stage left no node.
	if last := len(c.Stages) - 1; last >= 0 && c.Stages[last].Name == filter.StageTags {
		return c.Stages[last].Dropped
	}
	return nil
}

// Reasons summarizes the nodes dropped by every stage, in the format of Preview.Reasons.
func (c *Constraint) Reasons() []string { return (&Preview{Stages: c.Stages}).Reasons() }

// Constrain checks whether any node satisfies the Pod's binary affinity requirements. The webhook
// calls it at admission. It runs the stages node_name, unschedulable, node_selector, taints and
// affinity_constraints. It ignores capacity, because a shortage is not a conflict, and does not
// score.
//
// Constrain returns nil without reading the snapshot if the annotation has no requirements. It reads
// only nodes and tagged Pods, so a snapshot of those is enough.
func (s *Snapshot) Constrain(request *Request) *Constraint {
	if !request.Binary.Requires() {
		return nil
	}

	c := s.NewOverlay(maxConstrainSteps).NewCycle(request, v1.NamespaceAll)
	stages, left := filter.Run(c, filter.BinaryAffinityPlugins(), s.Order, filter.Options{})

	found := &Constraint{Total: len(s.Order), Left: len(left), Stages: stages, Neighbours: c.NeighboursRead()}
	found.Before = found.Left + len(found.Refused())
	found.FirstOfGroup = c.FirstOfGroup()

	if c.Exhausted() {
		return &Constraint{Cut: true}
	}
	return found
}

// Requires describes the requirements of r that the given Pod satisfies: require_with_tag tags and
// required Pod affinity terms. Other Pods may satisfy them too.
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

	namespace := s.NewOverlay(cluster.NoStepLimit).NamespaceOf(of.Namespace)
	for _, t := range r.RequiredAffinity {
		if t.Reaches(&namespace.Namespace) && t.Selector.Matches(labels.Set(of.Labels)) {
			met = append(met, t.Text)
		}
	}
	return met
}

// Unfit returns the reasons why a scheduled request no longer fits its node: changed labels and
// untolerated taints. It ignores resources, and transient NoSchedule taints such as that of a cordon. It returns nil if
// the request fits or the node is unknown.
func (s *Snapshot) Unfit(r *Request) []*Reason {
	o := s.NewOverlay(cluster.NoStepLimit)
	n := o.NodeOf(r.NodeName)
	if !isExistingNode(n) {
		return nil
	}
	return filter.Unfit(o.NewCycle(r, v1.NamespaceAll), n)
}
