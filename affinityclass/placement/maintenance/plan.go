package maintenance

import (
	v1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
)

// This file defines the input and the result of planning the drain of several nodes.

// Question is the input to Make: the nodes to maintain and the cluster state.
type Question struct {
	// Snapshot must contain the same objects as the other fields. Make modifies it temporarily, so
	// it must not be used concurrently.
	Snapshot *placement.Snapshot
	// Nodes lists the nodes to maintain, with their Pods and those Pods' replacements, in the user's order.
	Nodes    []*surge.Candidate
	Machines []*placement.Request // Machines on those nodes; stopped ones do not move
	Waiting  []*placement.Request // pending Pods, which may take capacity before the evicted Pods do
	Budgets  map[types.NamespacedName]*policyv1.PodDisruptionBudget
	Parallel int // number of nodes per step, at least 1
	// Rolling lets some nodes stay uncordoned and accept evicted Pods before their own step, if those Pods
	// would otherwise not fit. Such Pods move twice. Without it, the first step cordons all the nodes.
	Rolling bool
	Hosts   []*v1.Node // all nodes of the cluster
	// ExistingPlaceholders maps the placeholders left by an earlier run to their nodes.
	ExistingPlaceholders map[types.NamespacedName]string
	// Placeholder.Maintenance also names the taints that the maintenance removes. All others stay, unless
	// they are transient.
	Placeholder surge.Placeholder
	Mode        func(*v1.Node) surge.Mode      // returns the reservation mode for a node
	ClassOf     func(*v1.Pod) *v1.NodeSelector // returns the node selector of a Pod's class; may be nil
	Scheduler   *placement.Scheduler           // nil for the default configuration
	// OnProgress, if not nil, is called with the number of drains simulated so far.
	OnProgress func(drains int)
}

// Plan is the sequence of maintenance steps and its cost.
type Plan struct {
	Steps []Step
	Cost  Cost
	// Given is the cost of draining the nodes in the user's order and cordoning each only when it
	// is drained.
	Given Cost
	// Competing is the number of pending Pods that could take capacity during the plan. The other
	// pending Pods fit on no node.
	Competing int
	// IfRolling is the plan that Question.Rolling would give. It is nil if that is set, or if Given leaves at least as many
	// Pods without room as Cost, so that the waiting nodes have no capacity to add.
	IfRolling *Plan
}

// Step describes the nodes that are maintained at the same time.
type Step struct {
	Nodes []string
	// Cordon lists the nodes to cordon before this step. The first step cordons all nodes of the
	// plan, except those that a rolling plan keeps open.
	Cordon []string
	// Placeholders reserve capacity for the nodes' Pods, in the order of Nodes. A node has none if
	// there is nothing to reserve, or if its Pods are sure to fit individually but the placeholder
	// might not.
	Placeholders []Placeholder
	Places       []Place      // destinations of the evicted Pods and Machines, sorted by source node
	Holds        []surge.Hold // PodDisruptionBudgets that block or slow the drains
}

// Rounds returns the number of eviction rounds, assuming that each round's Pods become Ready before
// the next.
func (s *Step) Rounds() int { return maxRounds(s.Holds) }

// Placeholder is a Pod that reserves capacity for the Pods of one node.
type Placeholder struct {
	For string // the node to be drained
	Pod *v1.Pod
	// Hosts lists, sorted, the nodes that might fit the placeholder, depending on where earlier
	// evicted Pods went. If it is empty, a new node is needed.
	Hosts []string
	Sure  bool // the placeholder is certain to fit on one of Hosts
	// OverQuota is the reason why a quota rejects the placeholder, or nil.
	OverQuota *placement.Reason
	// Denied is the reason why admission would reject the placeholder, or "".
	Denied string
	// Unread lists what could not be read to determine Denied.
	Unread []string
	// Yields is true if every evicted Pod can preempt the placeholder. Otherwise it must be deleted
	// before the drain.
	Yields bool
	// ExistingNode is the node of this placeholder if an earlier run created it, and otherwise empty.
	ExistingNode string
}

// Place is the predicted destination of an evicted Pod or Machine.
type Place struct {
	Object  types.NamespacedName
	Machine bool   // Object is a Machine, not a Pod
	From    string // the node that it is evicted from
	// Node is the destination if all other predictions hold. It is empty if no node fits in that
	// case.
	Node string
	// Hosts lists, sorted, the nodes that might fit, depending on where the others go. If it is
	// empty, no node fits at this step.
	Hosts []string
	// Sure is true if some node fits wherever the others go.
	Sure      bool
	Returns   bool // it may return to a node of the plan; see surge.Returns
	Unmanaged bool // it has no controller to recreate it
	EmptyDir  bool // it has an emptyDir volume, whose data is lost
	// Preview is the preview that chose Node, or that explains why there is none.
	Preview *placement.Preview
	// Request is the Pod or Machine that replaces the evicted one.
	Request *placement.Request
}

// Cost measures the disruption caused by one drain order.
type Cost struct {
	Moves    int // evictions of Pods and Machines
	Twice    int // Pods and Machines that move more than once
	Unplaced int // Pods and Machines that fit on no node after eviction
	Preempts int // Pods that fit only by preempting others
	Rounds   int // sequential eviction rounds
	// Reserved is the largest reservation of any step.
	Reserved placement.Amounts
}

// WithoutRoom counts the Pods and Machines that find no free room.
func (c *Cost) WithoutRoom() int { return c.Unplaced + c.Preempts }
