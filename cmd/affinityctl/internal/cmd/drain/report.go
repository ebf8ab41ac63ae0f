package drain

import (
	"fmt"
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Report is the result of a simulated drain. Quantities are in canonical form.
type Report struct {
	Candidate     string            `json:"candidate"`     // the node to drain
	WholeNode     bool              `json:"wholeNode"`     // true if the placeholder has the size of the whole node
	Reschedulable []string          `json:"reschedulable"` // Pods that must move, as namespace/name
	Unreplaced    []Unreplaced      `json:"unreplaced"`    // evicted Pods that need no place
	Placeholder   *Placeholder      `json:"placeholder"`   // null when nothing is reserved
	Clamped       map[string]string `json:"clamped"`       // requests that exceed the node's capacity and are not reserved
	Refused       []Refused         `json:"refused"`       // resources that cannot be reserved
	Blockers      []Blocker         `json:"blockers"`      // Pods that would be denied, return to the node, fail their Job, fit nowhere or may not be evicted
	// nodes that fit the placeholder, with a verdict for each Pod
	Absorb []Host `json:"absorb"`
	// nodes that do not fit the placeholder
	Excluded   []Excluded   `json:"excluded"`
	Elsewhere  []Elsewhere  `json:"elsewhere"`  // placement of each Pod on the existing nodes
	Machines   []Elsewhere  `json:"machines"`   // placement of each Machine; the placeholder reserves nothing for Machines
	Stranded   []Pod        `json:"stranded"`   // Pods and Machines that fit on neither an existing nor a new node
	NewNode    NewNode      `json:"newNode"`    // placement on a new node like the drained one
	Residuals  []Residual   `json:"residuals"`  // occupied nodes that still fit the placeholder
	Narrowing  []Narrowing  `json:"narrowing"`  // the cost of each required label
	Compare    Compare      `json:"compare"`    // both sizes of the placeholder side by side
	Budgets    []Budget     `json:"budgets"`    // PodDisruptionBudgets that block or slow the drain
	Unmodelled []Unmodelled `json:"unmodelled"` // what was not evaluated
	Unmanaged  []string     `json:"unmanaged"`  // Pods that no controller will recreate
	Notes      []string     `json:"notes"`      // missing input and assumptions
	Suggests   Suggestions  `json:"-"`

	// Certain is true if every Pod fits and everything that could block the drain was read.
	Certain bool `json:"-"`

	audit  *surge.Report
	inputs reportContext
}

// Placeholder describes the Pod that reserves capacity for the evicted Pods.
type Placeholder struct {
	Name     string            `json:"name"`
	Requests map[string]string `json:"requests"`
	// Tolerates lists the drained node's taints that the placeholder tolerates.
	Tolerates []string `json:"tolerates"`
}

// Refused is a requested resource that the placeholder cannot reserve.
type Refused struct {
	Resource string `json:"resource"`
	Limit    string `json:"limit"`
	Reason   string `json:"reason"`
}

// Host is a node that fits the placeholder, with the result for each evicted Pod.
type Host struct {
	Node string `json:"node"`
	Pods []Pod  `json:"pods"`
}

// Pod is the result of placing one evicted Pod on a node together with the others.
type Pod struct {
	Pod     string      `json:"pod"`
	Verdict string      `json:"verdict"` // Accepted or Refused
	Stage   string      `json:"stage,omitempty"`
	Reason  string      `json:"reason,omitempty"`
	Class   surge.Class `json:"class,omitempty"`
	// Blocking is the conflicting Pod, and Term is the violated constraint.
	Blocking string `json:"blocking,omitempty"`
	Term     string `json:"term,omitempty"`
}

// Excluded is a node that does not fit the placeholder.
type Excluded struct {
	Node   string `json:"node"`
	Reason string `json:"reason"`
}

// Elsewhere is the result of scheduling an evicted Pod or Machine on the existing nodes.
type Elsewhere struct {
	Pod     string `json:"pod"`
	Verdict string `json:"verdict"` // Placed, MayBePlaced (some constraints were not checked, or it may return), Contended or Nowhere
	Node    string `json:"node,omitempty"`
	// Possible lists the nodes that could fit a Contended Pod if the other Pods were placed
	// differently.
	Possible []string    `json:"possible,omitempty"`
	Reasons  []string    `json:"reasons,omitempty"`
	Class    surge.Class `json:"class,omitempty"`
	// Refusals explains why each node rejects the Pod, ordered by stage and node.
	Refusals []Refusal `json:"refusals,omitempty"`
}

// NewNode is the result of placing the evicted Pods on an empty node like the drained one.
type NewNode struct {
	Takes   int   `json:"takes"`   // number of Pods that fit together
	Refused []Pod `json:"refused"` // Pods that do not fit
	// Types has the same result for the other instance types in the node's NodePool. It is set only
	// if some Pod does not fit on a node of the same type.
	Types []NewType `json:"types,omitempty"`
}

// NewType is the result for a new node of another instance type, modelled on an existing node.
type NewType struct {
	Type    string `json:"type"`
	Node    string `json:"node"`
	Takes   int    `json:"takes"`
	Refused []Pod  `json:"refused"`
}

// Refusal explains why a node rejects a Pod.
type Refusal struct {
	Node     string      `json:"node"`
	Stage    string      `json:"stage"`
	Reason   string      `json:"reason"`
	Blocking string      `json:"blocking,omitempty"` // the conflicting Pod
	Term     string      `json:"term,omitempty"`     // the violated constraint
	Class    surge.Class `json:"class"`
}

// Residual explains why a node that already runs Pods still fits a whole-node placeholder.
type Residual struct {
	Host   string `json:"node"`
	Name   string `json:"name"`
	Detail string `json:"detail"`
}

// Narrowing describes the nodes that are excluded if the placeholder requires a label.
type Narrowing struct {
	Label    string   `json:"label"`
	Value    string   `json:"value"`
	Required bool     `json:"required"`
	BoundBy  string   `json:"boundBy,omitempty"` // the evicted Pod that requires the label
	Excluded []string `json:"excluded"`
	Hosts    int      `json:"hosts"` // number of nodes that remain
	Price    string   `json:"price"`
}

// Compare holds the results for both placeholder sizes.
type Compare struct {
	DrainSized Size `json:"drainSized"`
	WholeNode  Size `json:"wholeNode"`
}

// Size is the result for one placeholder size.
type Size struct {
	Requests map[string]string `json:"requests"`           // null when nothing is reserved
	Absorb   int               `json:"absorb"`             // number of nodes that fit the placeholder
	Excluded int               `json:"excluded"`           // number of nodes that do not
	Unplaced []string          `json:"unplaced"`           // Pods rejected by at least one node that fits the placeholder
	Extra    map[string]string `json:"extra"`              // amount reserved beyond the Pods' requests
	Headroom *Headroom         `json:"headroom,omitempty"` // set only if there is a limit, from --limit or the NodePool
}

// Headroom reports whether the placeholder stays within a limit. It is based on current usage, which
// may change before the placeholder is created.
type Headroom struct {
	Verdict surge.Headroom    `json:"verdict"`
	Short   map[string]string `json:"short,omitempty"`
}

// Budget is a PodDisruptionBudget that blocks or slows the drain.
type Budget struct {
	Budget  string   `json:"budget"`
	Stops   bool     `json:"stops"`  // true if the drain is blocked
	Rounds  int      `json:"rounds"` // rounds of evictions needed, if the drain is only slowed
	Allowed int32    `json:"allowed"`
	Why     string   `json:"why"`
	Pods    []string `json:"pods"`
}

// Unmodelled lists the constraints of a Pod that were not checked.
type Unmodelled struct {
	Pod    string   `json:"pod"`
	What   []string `json:"what"`             // features of the Pod that no filter evaluates
	Unread []string `json:"unread,omitempty"` // kinds that are needed but were not read
}

// reportContext holds the report's inputs that do not come from the simulation.
type reportContext struct {
	// Classes lists the AffinityClasses that selected whole-node mode. It is empty if a flag did.
	Classes []string
	// Notes holds notes about missing input.
	Notes []string
	// Unreplaced lists the evicted Pods that need no place.
	Unreplaced []Unreplaced
}

// newReport converts the result of a simulation to a Report.
func newReport(a *surge.Report, inputs reportContext) *Report {
	size := a.Size()
	r := &Report{
		Candidate: a.Candidate, WholeNode: a.Mode == surge.WholeNode, Reschedulable: keyStrings(a.Leaving), Clamped: Quantities(size.Clamped),
		Refused:    output.MapSlice(size.Refused, newRefused),
		Blockers:   findBlockers(a, inputs.Unreplaced),
		Unreplaced: append([]Unreplaced{}, inputs.Unreplaced...),
		Excluded:   output.MapSlice(size.Excluded, func(e surge.Exclusion) Excluded { return Excluded{e.Node, e.Reason.String()} }),
		Elsewhere:  output.MapSlice(a.Elsewhere, newElsewhere),
		Machines:   output.MapSlice(a.Machines, newElsewhere),
		Stranded:   output.MapSlice(a.Stranded(), refusedPod),
		NewNode:    newNodeResult(a),
		Residuals:  output.MapSlice(a.Residuals, func(r surge.Residual) Residual { return Residual(r) }),
		Narrowing: output.MapSlice(a.Narrowings, func(n surge.Narrowing) Narrowing {
			return Narrowing{n.Label, n.Value, n.Required, boundBy(a, n.Label), output.NonNil(n.Excluded), n.Hosts, n.Price()}
		}),
		Compare:    Compare{newSize(a.DrainSized), newSize(a.WholeNode)},
		Budgets:    output.MapSlice(a.Holds, NewBudget),
		Unmodelled: unmodelled(a), Unmanaged: keyStrings(a.Unmanaged), Notes: output.NonNil(slices.Concat(inputs.Notes, assumptions(a))), audit: a, inputs: inputs,
	}
	if a.Placeholder != nil {
		r.Placeholder = &Placeholder{a.Placeholder.Name, Quantities(size.Requests), ToleratedTaints(a.Placeholder)}
	}
	r.Absorb = output.MapSlice(r.candidateHosts(), r.newHost)
	r.addCapacityBlockers()
	return r
}

func keyStrings(keys []types.NamespacedName) []string {
	return output.MapSlice(keys, types.NamespacedName.String)
}

func newRefused(r surge.Refusal) Refused {
	limit := placement.Quantity(r.Resource, r.Limit)
	return Refused{string(r.Resource), limit.String(), r.String()}
}

// NewBudget describes a PodDisruptionBudget that delays or blocks evictions.
func NewBudget(h surge.Hold) Budget {
	return Budget{h.Budget.String(), h.Stops(), h.Rounds(), h.Allowed, h.Why, keyStrings(h.Pods)}
}

// ToleratedTaints returns the taints that a placeholder tolerates, in kubectl's notation.
func ToleratedTaints(placeholder *v1.Pod) []string {
	return output.MapSlice(placeholder.Spec.Tolerations, func(t v1.Toleration) string {
		return (&v1.Taint{Key: t.Key, Value: t.Value, Effect: t.Effect}).ToString()
	})
}

// Quantities formats resource amounts as canonical quantities.
func Quantities(amounts placement.Amounts) map[string]string {
	all := make(map[string]string, len(amounts))
	for name, quantity := range amounts.List() {
		all[string(name)] = quantity.String()
	}
	return all
}

// Values of Pod.Verdict and Elsewhere.Verdict.
const (
	VerdictAccepted    = "Accepted"
	VerdictRefused     = "Refused"
	VerdictPlaced      = "Placed"
	VerdictMayBePlaced = "MayBePlaced"
	VerdictContended   = "Contended"
	VerdictNowhere     = "Nowhere"
)

// candidateHosts returns the nodes that fit the placeholder of the selected size.
func (r *Report) candidateHosts() []surge.Host {
	names := r.audit.Size().Absorb
	var hosts []surge.Host
	for _, host := range r.audit.Hosts {
		if _, ok := slices.BinarySearch(names, host.Node); ok {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// newHost returns the result for every evicted Pod on h.
func (r *Report) newHost(h surge.Host) Host {
	why := make(map[types.NamespacedName]surge.Refused, len(h.Refused))
	for _, refused := range h.Refused {
		why[refused.Pod] = refused
	}
	host := Host{Node: h.Node, Pods: make([]Pod, 0, len(r.audit.Leaving))}
	for i, key := range r.audit.Leaving {
		pod := Pod{Pod: r.Reschedulable[i], Verdict: VerdictAccepted}
		if because, ok := why[key]; ok {
			pod = refusedPod(because)
		}
		host.Pods = append(host.Pods, pod)
	}
	return host
}

func refusedPod(r surge.Refused) Pod {
	return Pod{r.Pod.String(), VerdictRefused, r.Reason.Stage, r.Reason.String(), r.Class, blocking(r.Reason), r.Reason.Term}
}

func newElsewhere(p surge.Place) Elsewhere {
	e := Elsewhere{Pod: p.Pod.String(), Verdict: VerdictPlaced, Node: p.Node}
	if p.Preview.Verdict == placement.MayFit || p.Returns {
		e.Verdict = VerdictMayBePlaced
	}
	if p.Node != "" {
		return e
	}
	e.Verdict, e.Possible, e.Reasons, e.Class = VerdictContended, p.Possible, p.Preview.Reasons(), p.Class()
	if p.Nowhere() {
		e.Verdict = VerdictNowhere
	}
	for _, stage := range p.Preview.Stages {
		for _, drop := range stage.Dropped {
			e.Refusals = append(e.Refusals, Refusal{
				drop.Node, stage.Name, drop.Reason.String(), blocking(drop.Reason), drop.Reason.Term, surge.Classify(drop.Reason),
			})
		}
	}
	return e
}

func blocking(reason *placement.Reason) string {
	if reason.Blocking.Name == "" {
		return ""
	}
	return reason.Blocking.String()
}

func newSize(s *surge.Size) Size {
	size := Size{Absorb: len(s.Absorb), Excluded: len(s.Excluded), Unplaced: keyStrings(s.Unplaced), Extra: Quantities(s.Extra())}
	if !s.Reserves() {
		return size
	}
	size.Requests = Quantities(s.Requests)
	if s.Headroom != "" {
		size.Headroom = &Headroom{s.Headroom, Quantities(s.Short)}
	}
	return size
}

// boundBy returns the evicted Pod that requires the label, or "" if none does.
func boundBy(a *surge.Report, label string) string {
	if pod, ok := a.Bound[label]; ok {
		return pod.String()
	}
	return ""
}

// unmodelled returns the unchecked constraints of each Pod.
func unmodelled(a *surge.Report) []Unmodelled {
	found := []Unmodelled{}
	for _, u := range a.Unmodelled {
		found = append(found, Unmodelled{Pod: u.Pod.String(), What: output.NonNil(u.What), Unread: u.Unread})
	}
	return found
}

// Covered reports whether every Pod and Machine can be evicted and is certain to fit. A Pod must fit
// on each node that fits the placeholder or, if there is no such node, on some existing node. No
// quota may reject the Pod or the placeholder, and there may be no Blocker. A Pod with unchecked
// constraints does not count as fitting.
func (r *Report) Covered() bool {
	size := r.audit.Size()
	if len(r.PodBlockers()) > 0 {
		return false
	}
	if slices.ContainsFunc(r.Budgets, func(b Budget) bool { return b.Stops }) || slices.ContainsFunc(r.Machines, func(e Elsewhere) bool { return e.Verdict != VerdictPlaced }) {
		return false
	}
	if size.Headroom == surge.InsufficientHeadroom && len(size.Absorb) == 0 {
		return false
	}
	if len(size.Refused) > 0 || len(size.Unplaced) > 0 || size.OverQuota != nil {
		return false
	}
	if slices.ContainsFunc(r.audit.Elsewhere, func(p surge.Place) bool { return p.OverQuota() != nil }) {
		return false // a quota applies on the placeholder's node too
	}
	if slices.ContainsFunc(r.audit.Elsewhere, func(p surge.Place) bool { return p.Preview.Doubtful() }) {
		return false
	}
	if len(size.Absorb) > 0 {
		return true
	}
	return !slices.ContainsFunc(r.audit.Elsewhere, func(p surge.Place) bool { return p.Node == "" })
}

// newNodeResult returns the result of placing the evicted Pods on a new node.
func newNodeResult(a *surge.Report) NewNode {
	takes := func(t *surge.Twin) int { return len(a.Leaving) - len(t.Refused) }
	n := NewNode{Takes: takes(a.New), Refused: output.MapSlice(a.New.Refused, refusedPod)}
	for _, t := range a.Types {
		n.Types = append(n.Types, NewType{t.Type, t.Like, takes(t), output.MapSlice(t.Refused, refusedPod)})
	}
	return n
}

// nothingToMove reports whether the node has no Pod or Machine that must move.
func (r *Report) nothingToMove() bool { return len(r.Reschedulable)+len(r.Machines) == 0 }

// OnlyMachines reports whether only Machines must move. A placeholder reserves nothing for them.
func (r *Report) OnlyMachines() bool { return len(r.Reschedulable) == 0 && len(r.Machines) > 0 }

// preemptionNotes returns a note if some evicted Pods cannot preempt the placeholder.
func preemptionNotes(a *surge.Report) []string {
	equals := a.Equals()
	if len(equals) == 0 {
		return nil
	}
	return []string{"delete the placeholder before you evict these Pods, or give it a lower priority with --priority-class, because they cannot preempt it: " + output.JoinShort(keyStrings(equals))}
}

// assumptions returns notes about what the simulation assumed and what limits the placeholder.
func assumptions(a *surge.Report) (notes []string) {
	if a.Standing != "" {
		notes = append(notes, fmt.Sprintf("Pod %s is already on %s: it is assumed to be this placeholder from an earlier run, and is ignored", a.Earlier, a.Standing))
	}
	if over := a.Size().OverQuota; over != nil {
		notes = append(notes, fmt.Sprintf("the placeholder exceeds a ResourceQuota of its namespace: %s", over))
	}
	if unread := a.Size().Unread; len(unread) > 0 {
		notes = append(notes, PlaceholderUnreadNote(unread))
	}
	if size := a.Size(); size.Headroom == surge.InsufficientHeadroom {
		notes = append(notes, "the placeholder exceeds the limit, so no node would be provisioned for it: "+FormatQuantities(Quantities(size.Short), "")+" short")
	}
	if len(a.Marks) > 0 {
		notes = append(notes, "the placeholder does not tolerate these taints, which are assumed to mark maintenance because no other node has them and no evicted Pod tolerates them by key: "+output.JoinShort(a.Marks))
	}
	notes = append(notes, preemptionNotes(a)...)
	for _, resource := range a.Size().Unlimited() {
		notes = append(notes, fmt.Sprintf("no %s is reserved: the node does not report it, or has none left after its DaemonSets and static Pods", resource))
	}
	if len(a.Terminating) > 0 {
		notes = append(notes, "terminating Pods are included, because they may be recreated: "+output.JoinShort(keyStrings(a.Terminating)))
	}
	return notes
}
