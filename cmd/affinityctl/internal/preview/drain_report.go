package preview

import (
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
)

// Drain is the answer for programs; quantities are in canonical form.
type Drain struct {
	Candidate     string            `json:"candidate"`
	WholeNode     bool              `json:"wholeNode"`
	Reschedulable []string          `json:"reschedulable"` // Pods, namespace/name
	Placeholder   *Placeholder      `json:"placeholder"`   // null when nothing is reserved
	Clamped       map[string]string `json:"clamped"`       // by how much the drain exceeds the node
	Refused       []Refused         `json:"refused"`
	Absorb        []Host            `json:"absorb"`
	Excluded      []Excluded        `json:"excluded"`
	Elsewhere     []Elsewhere       `json:"elsewhere"` // each Pod in the rest of the cluster
	Machines      []Elsewhere       `json:"machines"`  // each Machine there; a placeholder Pod reserves nothing for it
	Stranded      []Pod             `json:"stranded"`  // Pods and Machines that neither a node nor a new one takes
	NewNode       NewNode           `json:"newNode"`   // how they would fare on a new node like this
	Residuals     []Residual        `json:"residuals"`
	Narrowing     []Narrowing       `json:"narrowing"`
	Compare       Compare           `json:"compare"`
	Budgets       []Budget          `json:"budgets"` // that hold up the drain
	Unmodelled    []Unmodelled      `json:"unmodelled"`
	Unmanaged     []string          `json:"unmanaged"` // Pods that nothing creates again
	Notes         []string          `json:"notes"`     // what the answer had to do without, and what it took for granted

	// Certain reports that every Pod has a place and that nothing that could stop the drain was unread.
	Certain bool `json:"-"`

	audit *surge.Report
	known Known
}

// Placeholder is what the Pod that reserves room asks.
type Placeholder struct {
	Name     string            `json:"name"`
	Requests map[string]string `json:"requests"`
	// Tolerates are the taints of the node that it tolerates.
	Tolerates []string `json:"tolerates"`
}

// Refused is a resource of which nothing can be reserved.
type Refused struct {
	Resource string `json:"resource"`
	Limit    string `json:"limit"`
	Reason   string `json:"reason"`
}

// Host could take the placeholder.
type Host struct {
	Node string `json:"node"`
	Pods []Pod  `json:"pods"`
}

// Pod is how a Pod fares on a host, beside the others.
type Pod struct {
	Pod     string      `json:"pod"`
	Verdict string      `json:"verdict"` // Accepted or Refused
	Stage   string      `json:"stage,omitempty"`
	Reason  string      `json:"reason,omitempty"`
	Class   surge.Class `json:"class,omitempty"`
	// Blocking is the Pod that stands in the way, and Term the constraint.
	Blocking string `json:"blocking,omitempty"`
	Term     string `json:"term,omitempty"`
}

// Excluded could not take it.
type Excluded struct {
	Node   string `json:"node"`
	Reason string `json:"reason"`
}

// Elsewhere is a Pod's place among all other nodes.
type Elsewhere struct {
	Pod     string `json:"pod"`
	Verdict string `json:"verdict"` // Placed, MayBePlaced where something is not known, Contended or Nowhere
	Node    string `json:"node,omitempty"`
	// Possible, of a contended Pod, are the nodes that might take it if the others
	// landed otherwise.
	Possible []string    `json:"possible,omitempty"`
	Reasons  []string    `json:"reasons,omitempty"`
	Class    surge.Class `json:"class,omitempty"`
	// Refusals are why the nodes refuse it, by stage and node.
	Refusals []Refusal `json:"refusals,omitempty"`
}

// NewNode is how the Pods would fare on a node that is added, like the candidate but empty.
type NewNode struct {
	Takes   int   `json:"takes"`   // Pods, all at once
	Refused []Pod `json:"refused"` // the others
	// Types are the same of other instance types that the node's pool makes; only where one
	// like the node refuses somebody.
	Types []NewType `json:"types,omitempty"`
}

// NewType is a new node of another instance type, like one that is there.
type NewType struct {
	Type    string `json:"type"`
	Node    string `json:"node"`
	Takes   int    `json:"takes"`
	Refused []Pod  `json:"refused"`
}

// Refusal is why a node does not take a Pod.
type Refusal struct {
	Node     string      `json:"node"`
	Stage    string      `json:"stage"`
	Reason   string      `json:"reason"`
	Blocking string      `json:"blocking,omitempty"` // the Pod that stands in the way
	Term     string      `json:"term,omitempty"`     // the constraint that is broken
	Class    surge.Class `json:"class"`
}

// Residual is why an occupied host takes a whole node's worth.
type Residual struct {
	Host   string `json:"node"`
	Name   string `json:"name"`
	Detail string `json:"detail"`
}

// Narrowing is what a required label changes.
type Narrowing struct {
	Label    string   `json:"label"`
	Value    string   `json:"value"`
	Required bool     `json:"required"`
	BoundBy  string   `json:"boundBy,omitempty"` // the Pod that leaves for which it is required
	Excluded []string `json:"excluded"`
	Hosts    int      `json:"hosts"` // that are left
	Price    string   `json:"price"`
}

// Compare holds both sizes side by side.
type Compare struct {
	DrainSized Size `json:"drainSized"`
	WholeNode  Size `json:"wholeNode"`
}

// Size is one of them.
type Size struct {
	Requests map[string]string `json:"requests"`           // null when nothing is reserved
	Absorb   int               `json:"absorb"`             // nodes that could take it
	Excluded int               `json:"excluded"`           // nodes that could not
	Unplaced []string          `json:"unplaced"`           // Pods that one of those nodes refuses
	Extra    map[string]string `json:"extra"`              // asked beyond what the Pods request
	Headroom *Headroom         `json:"headroom,omitempty"` // only with --limit
}

// Headroom is what a limit says; a check beforehand and not an invariant.
type Headroom struct {
	Verdict surge.Headroom    `json:"verdict"`
	Short   map[string]string `json:"short,omitempty"`
}

// Budget is a PodDisruptionBudget that holds up the drain.
type Budget struct {
	Budget  string   `json:"budget"`
	Stops   bool     `json:"stops"`  // the drain cannot be finished until something changes
	Rounds  int      `json:"rounds"` // in which the Pods can go, where it only makes it slower
	Allowed int32    `json:"allowed"`
	Why     string   `json:"why"`
	Pods    []string `json:"pods"`
}

// Unmodelled is what the audit does not know of a Pod.
type Unmodelled struct {
	Pod    string   `json:"pod"`
	What   []string `json:"what"`             // that it uses and no stage judges
	Unread []string `json:"unread,omitempty"` // kinds of objects that it needs and that were not given
}

// Known is what the reader should know of the question.
type Known struct {
	// Classes ask for a whole node's worth, and no flag was given.
	Classes []string
	// Lacking is what the dump lacks that bears on the answer, a sentence each.
	Lacking []string
}

// NewDrain makes the report of an audit.
func NewDrain(a *surge.Report, known Known) *Drain {
	size := a.Size()
	r := &Drain{
		Candidate: a.Candidate, WholeNode: a.Mode == surge.WholeNode, Reschedulable: names(a.Leaving), Clamped: quantities(size.Clamped),
		Refused:   each(size.Refused, refusal),
		Excluded:  each(size.Excluded, func(e surge.Exclusion) Excluded { return Excluded{e.Node, e.Reason.String()} }),
		Elsewhere: each(a.Elsewhere, elsewhere),
		Machines:  each(a.Machines, elsewhere),
		Stranded:  each(a.Stranded(), refusedPod),
		NewNode:   newNode(a),
		Residuals: each(a.Residuals, func(r surge.Residual) Residual { return Residual(r) }),
		Narrowing: each(a.Narrowings, func(n surge.Narrowing) Narrowing {
			return Narrowing{n.Label, n.Value, n.Required, boundBy(a, n.Label), list(n.Excluded), n.Hosts, n.Price()}
		}),
		Compare:    Compare{sized(a.DrainSized), sized(a.WholeNode)},
		Budgets:    each(a.Holds, budgetOf),
		Unmodelled: unmodelled(a), Unmanaged: names(a.Unmanaged), Notes: list(slices.Concat(known.Lacking, assumed(a))), audit: a, known: known,
	}
	if a.Placeholder != nil {
		r.Placeholder = &Placeholder{a.Placeholder.Name, quantities(size.Requests), tolerated(a.Placeholder)}
	}
	r.Absorb = each(r.absorbing(), r.host)
	return r
}

func names(keys []types.NamespacedName) []string { return each(keys, types.NamespacedName.String) }

func refusal(r surge.Refusal) Refused {
	limit := placement.Quantity(r.Resource, r.Limit)
	return Refused{string(r.Resource), limit.String(), r.String()}
}

func budgetOf(h surge.Hold) Budget {
	return Budget{h.Budget.String(), h.Stops(), h.Rounds(), h.Allowed, h.Why, names(h.Pods)}
}

// tolerated are the taints that a placeholder tolerates, as kubectl writes them.
func tolerated(placeholder *v1.Pod) []string {
	return each(placeholder.Spec.Tolerations, func(t v1.Toleration) string {
		return (&v1.Taint{Key: t.Key, Value: t.Value, Effect: t.Effect}).ToString()
	})
}

func quantities(amounts placement.Amounts) map[string]string {
	all := make(map[string]string, len(amounts))
	for name, quantity := range amounts.List() {
		all[string(name)] = quantity.String()
	}
	return all
}
