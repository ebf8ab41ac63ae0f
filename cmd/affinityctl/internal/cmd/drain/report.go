package drain

import (
	"fmt"
	"slices"

	"k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Report is the answer for programs; quantities are in canonical form.
type Report struct {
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
	known reportContext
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

// reportContext is what the reader should know of the question.
type reportContext struct {
	// Classes ask for a whole node's worth, and no flag was given.
	Classes []string
	// Lacking is what the dump lacks that bears on the answer, a sentence each.
	Lacking []string
}

// newReport makes the report of an audit.
func newReport(a *surge.Report, known reportContext) *Report {
	size := a.Size()
	r := &Report{
		Candidate: a.Candidate, WholeNode: a.Mode == surge.WholeNode, Reschedulable: keyStrings(a.Leaving), Clamped: Quantities(size.Clamped),
		Refused:   output.MapSlice(size.Refused, newRefused),
		Excluded:  output.MapSlice(size.Excluded, func(e surge.Exclusion) Excluded { return Excluded{e.Node, e.Reason.String()} }),
		Elsewhere: output.MapSlice(a.Elsewhere, newElsewhere),
		Machines:  output.MapSlice(a.Machines, newElsewhere),
		Stranded:  output.MapSlice(a.Stranded(), refusedPod),
		NewNode:   newNode(a),
		Residuals: output.MapSlice(a.Residuals, func(r surge.Residual) Residual { return Residual(r) }),
		Narrowing: output.MapSlice(a.Narrowings, func(n surge.Narrowing) Narrowing {
			return Narrowing{n.Label, n.Value, n.Required, boundBy(a, n.Label), output.NonNil(n.Excluded), n.Hosts, n.Price()}
		}),
		Compare:    Compare{newSize(a.DrainSized), newSize(a.WholeNode)},
		Budgets:    output.MapSlice(a.Holds, NewBudget),
		Unmodelled: unmodelled(a), Unmanaged: keyStrings(a.Unmanaged), Notes: output.NonNil(slices.Concat(known.Lacking, assumptions(a))), audit: a, known: known,
	}
	if a.Placeholder != nil {
		r.Placeholder = &Placeholder{a.Placeholder.Name, Quantities(size.Requests), ToleratedTaints(a.Placeholder)}
	}
	r.Absorb = output.MapSlice(r.candidateHosts(), r.host)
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

// ToleratedTaints are the taints that a placeholder tolerates, as kubectl writes them.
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

// The verdicts on a Pod.
const (
	VerdictAccepted    = "Accepted"
	VerdictRefused     = "Refused"
	VerdictPlaced      = "Placed"
	VerdictMayBePlaced = "MayBePlaced"
	VerdictContended   = "Contended"
	VerdictNowhere     = "Nowhere"
)

// candidateHosts are the hosts that could take the placeholder of the report's size.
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

// host lists every Pod that leaves.
func (r *Report) host(h surge.Host) Host {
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
	if p.Preview.Verdict == placement.MayFit {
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

// boundBy is the Pod for which a label is required; empty for none.
func boundBy(a *surge.Report, label string) string {
	if pod, ok := a.Bound[label]; ok {
		return pod.String()
	}
	return ""
}

// unmodelled is what is not known of each Pod.
func unmodelled(a *surge.Report) []Unmodelled {
	found := []Unmodelled{}
	for _, u := range a.Unmodelled {
		found = append(found, Unmodelled{Pod: u.Pod.String(), What: output.NonNil(u.What), Unread: u.Unread})
	}
	return found
}

// Covered says whether every Pod and Machine can go and has a place: a Pod on each host that could take the
// placeholder or, where none could, in the rest of the cluster; and no quota refuses
// it or the placeholder. A place that a Pod may have, as far as is known, is none.
func (r *Report) Covered() bool {
	size := r.audit.Size()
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
		return false // on the host of the placeholder as well
	}
	if slices.ContainsFunc(r.audit.Elsewhere, func(p surge.Place) bool { return p.Preview.Doubtful() }) {
		return false
	}
	if len(size.Absorb) > 0 {
		return true
	}
	return !slices.ContainsFunc(r.audit.Elsewhere, func(p surge.Place) bool { return p.Node == "" })
}

// newNode is how the Pods would fare on one.
func newNode(a *surge.Report) NewNode {
	takes := func(t *surge.Twin) int { return len(a.Leaving) - len(t.Refused) }
	n := NewNode{Takes: takes(a.New), Refused: output.MapSlice(a.New.Refused, refusedPod)}
	for _, t := range a.Types {
		n.Types = append(n.Types, NewType{t.Type, t.Like, takes(t), output.MapSlice(t.Refused, refusedPod)})
	}
	return n
}

// nothingToMove says that nobody has to leave.
func (r *Report) nothingToMove() bool { return len(r.Reschedulable)+len(r.Machines) == 0 }

// OnlyMachines says that only Machines have to leave, for which a placeholder reserves nothing.
func (r *Report) OnlyMachines() bool { return len(r.Reschedulable) == 0 && len(r.Machines) > 0 }

// assumptions is what the audit takes for granted, a sentence each.
func assumptions(a *surge.Report) (notes []string) {
	if a.Standing != "" {
		notes = append(notes, fmt.Sprintf("Pod %s is already on %s: it is assumed to be this placeholder from an earlier run, and is ignored", a.Earlier, a.Standing))
	}
	if over := a.Size().OverQuota; over != nil {
		notes = append(notes, fmt.Sprintf("the placeholder exceeds a ResourceQuota of its namespace: %s", over))
	}
	if size := a.Size(); size.Headroom == surge.InsufficientHeadroom {
		notes = append(notes, "the placeholder exceeds the limit, so no node would be provisioned for it: "+FormatQuantities(Quantities(size.Short), "")+" short")
	}
	if len(a.Marks) > 0 {
		notes = append(notes, "the placeholder does not tolerate these taints, which are assumed to mark maintenance because no other node has them and no evicted Pod tolerates them by key: "+output.JoinShort(a.Marks))
	}
	if equals := a.Equals(); len(equals) > 0 {
		notes = append(notes, "delete the placeholder before you evict these Pods, or give it a lower priority with --priority-class, because they cannot preempt it: "+output.JoinShort(keyStrings(equals)))
	}
	for _, resource := range a.Size().Unlimited() {
		notes = append(notes, fmt.Sprintf("no %s is reserved: the node does not report it, or has none left after its DaemonSets and static Pods", resource))
	}
	if len(a.Terminating) > 0 {
		notes = append(notes, "terminating Pods are included, because they may be recreated: "+output.JoinShort(keyStrings(a.Terminating)))
	}
	return notes
}
