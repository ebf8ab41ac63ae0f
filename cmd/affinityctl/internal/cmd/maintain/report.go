package maintain

import (
	"cmp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/maintenance"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file converts the result of package maintenance to the report of "affinityctl maintain". A placeholder
// is an idle Pod that reserves capacity for the Pods of one drain. A Machine is a Kairon virtual machine. The
// planner calls the destination of an evicted Pod or Machine a Place, which becomes a Move here. Its Holds are
// the PodDisruptionBudgets that block or slow a step.

// Report is a maintenance plan for several nodes.
type Report struct {
	Works     bool     `json:"works"`               // true if everything is certain to fit, nothing blocks the plan, and all input was read
	Stops     []Stop   `json:"stops"`               // what currently blocks the plan
	Uncertain []string `json:"uncertain,omitempty"` // why a plan that nothing blocks may still fail
	Done      []string `json:"done"`                // nodes that --resume treats as done
	Parallel  int      `json:"parallel"`            // number of nodes maintained at a time
	Steps     []Step   `json:"steps"`               // groups of nodes, in the order of their maintenance
	Cost      Cost     `json:"cost"`                // moves, rounds of evictions and peak reservation of the plan
	Given     Cost     `json:"given"`               // cost in the order given, cordoning each node just before its drain
	Notes     []string `json:"notes"`               // missing input and assumptions

	Summary output.Summary `json:"-"`

	plan          *maintenance.Plan
	removedTaints []string // keys of the taints that the user's maintenance must remove
}

// Step is a group of nodes that are maintained at the same time.
type Step struct {
	Nodes        []string                `json:"nodes"`
	Cordon       []string                `json:"cordon"`       // nodes to cordon at the start of the step
	Placeholders []Reservation           `json:"placeholders"` // Pods that reserve capacity
	Pods         []Move                  `json:"pods"`         // Pods that must move
	Machines     []Move                  `json:"machines"`     // Machines that must move; kubectl drain does not move them
	Unreplaced   []disruption.Unreplaced `json:"unreplaced"`   // evicted Pods that need no place
	Budgets      []disruption.Budget     `json:"budgets"`      // PodDisruptionBudgets that block or slow the drains
	Rounds       int                     `json:"rounds"`       // rounds of evictions; each waits until the previous round's Pods are Ready
}

// Reservation is a placeholder Pod and the nodes that fit it.
type Reservation struct {
	disruption.Placeholder
	Node  string   `json:"node"`  // the node to be drained
	Hosts []string `json:"hosts"` // nodes that fit the placeholder; empty if it needs a new node
	// Yields is true if the evicted Pods can preempt the placeholder. Otherwise it is deleted before
	// the drain.
	Yields  bool   `json:"yields"`
	Refused string `json:"refused,omitempty"` // the quota that the placeholder exceeds
	Stands  string `json:"stands,omitempty"`  // the node of an existing placeholder from an earlier run
}

// Move is a Pod or Machine that must move off a node in the plan.
type Move struct {
	Name    string `json:"name"` // namespace/name
	From    string `json:"from"`
	Verdict string `json:"verdict"` // Placed, MayBePlaced (preempts others, or depends on other Pods or on unchecked constraints), Contended or Nowhere
	Node    string `json:"node,omitempty"`
	// Hosts is the number of nodes that could fit it, regardless of where the other Pods go. Others
	// names some of those nodes, excluding Node.
	Hosts   int      `json:"hosts"`
	Others  []string `json:"others,omitempty"`
	Reasons []string `json:"reasons,omitempty"` // why it fits on no node
	Unknown []string `json:"unknown,omitempty"` // constraints that were not checked, and kinds that were not read
	// Preempts lists the Pods of a lower priority that the scheduler would evict from Node.
	Preempts []string `json:"preempts,omitempty"`
	// EmptyDir is true if the Pod has an emptyDir volume, whose data the eviction deletes.
	EmptyDir bool `json:"emptyDir,omitempty"`
	// Unmanaged is true if no controller recreates the Pod.
	Unmanaged bool `json:"-"`

	doubt string // why the Verdict may not be Placed
}

// Cost measures the disruption of maintaining the nodes in one order.
type Cost struct {
	Moves    int               `json:"moves"`    // number of Pod and Machine moves
	Twice    int               `json:"twice"`    // Pods and Machines that move more than once
	Unplaced int               `json:"unplaced"` // Pods and Machines that fit on no node
	Rounds   int               `json:"rounds"`   // rounds of evictions
	Reserved map[string]string `json:"reserved"` // peak amount reserved by placeholders
}

// newReport converts a plan to a Report. done has the nodes that --resume skips. unread and notes both become
// Report.Notes. A note in unread, for example that PodDisruptionBudgets could not be read, also makes the plan
// uncertain.
func newReport(plan *maintenance.Plan, predictor *disruption.Predictor, parallel int, done, unread, notes []string) *Report {
	r := &Report{
		Stops:    findStops(plan, predictor),
		Done:     output.NonNil(done),
		Parallel: parallel,
		Steps:    output.MapSlice(plan.Steps, newStep),
		Cost:     newCost(plan.Cost),
		Given:    newCost(plan.Given),
		Notes:    output.NonNil(slices.Concat(unread, notes, preemptionNotes(plan), admissionNotes(plan))),
		plan:     plan,
	}

	// The plan has only the Pods that move. Add those that are not replaced to the step of their node.
	// The predictor covers only the nodes of the plan, so that step exists.
	for _, pod := range predictor.Unreplaced {
		i := slices.IndexFunc(r.Steps, func(s Step) bool { return slices.Contains(s.Nodes, pod.Node) })
		r.Steps[i].Unreplaced = append(r.Steps[i].Unreplaced, pod)
		if pod.Fails {
			r.Stops = append(r.Stops, notReplacedStop(pod))
		}
	}

	// A rolling plan may evict a Pod twice, and its Job counts both evictions as failures.
	var evictions []disruption.Move
	for i := range r.Steps {
		for _, move := range r.Steps[i].Pods {
			evictions = append(evictions, disruption.Move{Pod: move.Name, From: move.From})
		}
	}
	for _, pod := range predictor.FailsByRepeating(evictions) {
		r.Stops = append(r.Stops, notReplacedStop(pod))
	}

	if len(r.Stops) == 0 {
		r.Uncertain = slices.Concat(unread, uncertainMoves(r.Steps))
	}
	r.Works = len(r.Stops) == 0 && len(r.Uncertain) == 0
	return r
}

// notReplacedStop returns the Stop for a Pod whose eviction makes its Job or workflow fail.
func notReplacedStop(pod disruption.Unreplaced) Stop {
	return Stop{Kind: "Pod", Name: pod.Pod, Node: pod.Node, Reason: disruption.ReasonNotReplaced, Message: pod.Why, cause: pod.Cause()}
}

// uncertainMoves returns a reason for each move that is not certain to succeed.
func uncertainMoves(steps []Step) (reasons []string) {
	for i := range steps {
		for _, move := range slices.Concat(steps[i].Pods, steps[i].Machines) {
			if move.Verdict != disruption.VerdictPlaced {
				reasons = append(reasons, move.Name+": "+move.doubt)
			}
		}
	}
	return reasons
}

func newCost(c maintenance.Cost) Cost {
	return Cost{c.Moves, c.Twice, c.Unplaced, c.Rounds, output.Quantities(c.Reserved)}
}

func newStep(s maintenance.Step) Step {
	step := Step{
		Nodes: s.Nodes, Cordon: output.NonNil(s.Cordon), Rounds: s.Rounds(), Pods: []Move{}, Machines: []Move{}, Unreplaced: []disruption.Unreplaced{},
		Budgets:      output.MapSlice(s.Holds, disruption.NewBudget),
		Placeholders: output.MapSlice(s.Placeholders, newReservation),
	}
	for _, place := range s.Places {
		if place.Machine {
			step.Machines = append(step.Machines, newMove(place))
		} else {
			step.Pods = append(step.Pods, newMove(place))
		}
	}
	return step
}

func newReservation(p maintenance.Placeholder) Reservation {
	r := Reservation{
		Placeholder: disruption.Placeholder{
			Name:      p.Pod.Name,
			Requests:  output.Quantities(placement.Requests(p.Pod)),
			Tolerates: disruption.ToleratedTaints(p.Pod),
			Denied:    p.Denied,
		},
		Node:   p.For,
		Hosts:  output.NonNil(p.Hosts),
		Yields: p.Yields,
		Stands: p.ExistingNode,
	}
	if p.OverQuota != nil {
		r.Refused = p.OverQuota.String()
	}
	return r
}

// maxOtherHosts limits the length of Move.Others.
const maxOtherHosts = 10

func newMove(p maintenance.Place) Move {
	others := slices.DeleteFunc(slices.Clone(p.Hosts), func(host string) bool { return host == p.Node })
	m := Move{
		Name:      p.Object.String(),
		From:      p.From,
		Verdict:   verdictOf(&p),
		Node:      p.Node,
		Hosts:     len(p.Hosts),
		Others:    others[:min(maxOtherHosts, len(others))],
		Unknown:   p.Preview.Unknown(),
		Preempts:  output.MapSlice(p.Preview.Victims, types.NamespacedName.String),
		EmptyDir:  p.EmptyDir,
		Unmanaged: p.Unmanaged,
		doubt:     describeDoubt(&p),
	}
	if !isPlaced(&p) {
		m.Reasons = p.Preview.Reasons()
	}
	return m
}

// describeDoubt says what can keep a Pod or Machine from the node that the planner found for it.
func describeDoubt(p *maintenance.Place) string {
	r := p.Request
	switch unknown := p.Preview.Unknown(); {
	case len(p.Preview.Victims) > 0:
		return "it would preempt " + output.JoinShort(output.MapSlice(p.Preview.Victims, types.NamespacedName.String))
	case len(unknown) > 0:
		return strings.Join(unknown, "; ")
	case len(r.RequiredAffinity)+len(r.RequiredAntiAffinity)+len(r.Spread) > 0 || r.Binary.Requires():
		return "whether a node with room suits its affinity or spread depends on where other evicted or pending Pods go"
	}
	return "other evicted or pending Pods may take its room first"
}

// isPlaced reports whether the planner found a node for an evicted Pod or Machine.
func isPlaced(p *maintenance.Place) bool { return p.Node != "" }

func verdictOf(p *maintenance.Place) string {
	switch {
	case p.Sure: // some node fits wherever the other Pods go
		return disruption.VerdictPlaced
	case isPlaced(p):
		return disruption.VerdictMayBePlaced
	case len(p.Hosts) > 0: // it would fit, but other Pods took the capacity
		return disruption.VerdictContended
	}
	return disruption.VerdictNowhere
}

// preemptionNotes returns a note if the evicted Pods cannot preempt some placeholder.
func preemptionNotes(plan *maintenance.Plan) []string {
	for i := range plan.Steps {
		if slices.ContainsFunc(plan.Steps[i].Placeholders, func(p maintenance.Placeholder) bool { return !p.Yields && p.Denied == "" }) {
			return []string{"each placeholder is deleted just before its drain, because the evicted Pods cannot preempt it; give it a lower priority with --priority-class to hold the capacity until they arrive"}
		}
	}
	return nil
}

// admissionNotes returns a note if the admission of some placeholder could not be evaluated.
func admissionNotes(plan *maintenance.Plan) []string {
	for i := range plan.Steps {
		for _, p := range plan.Steps[i].Placeholders {
			if len(p.Unread) > 0 {
				return []string{disruption.PlaceholderUnreadNote(p.Unread)}
			}
		}
	}
	return nil
}

// Stop is an object that blocks the plan.
type Stop struct {
	Kind    string `json:"kind"`           // Pod, Machine or PodDisruptionBudget
	Name    string `json:"name"`           // namespace/name
	Node    string `json:"node,omitempty"` // current node of the Pod or Machine
	Reason  string `json:"reason"`         // NoPlace, Unmanaged, Returns, Denied, NotReplaced or Budget
	Message string `json:"message"`

	cause output.Cause
	place *maintenance.Place // of a Pod or Machine that must move
}

// findStops lists the objects that block a plan.
func findStops(plan *maintenance.Plan, predictor *disruption.Predictor) []Stop {
	found := []Stop{}
	for i := range plan.Steps {
		for _, place := range plan.Steps[i].Places {
			found = append(found, placeStops(&place, predictor)...)
		}
		for _, hold := range plan.Steps[i].Holds {
			budget := disruption.NewBudget(hold)
			if !budget.Stops { // it only slows the drain
				continue
			}
			found = append(found, Stop{Kind: "PodDisruptionBudget", Name: budget.Budget, Reason: disruption.ReasonBudget, Message: budget.Describe(), cause: budget.Cause()})
		}
	}
	return found
}

// placeStops returns the reasons why one evicted Pod or Machine blocks the plan.
func placeStops(p *maintenance.Place, predictor *disruption.Predictor) []Stop {
	kind := "Pod"
	if p.Machine {
		kind = "Machine"
	}

	var found []Stop
	add := func(message string, cause output.Cause) {
		found = append(found, Stop{Kind: kind, Name: p.Object.String(), Node: p.From, Reason: cause.Reason, Message: message, cause: cause, place: p})
	}

	// A denial or a spec.nodeName on a drained node already explains why no node fits.
	blocker := disruption.ReplacementBlocker(p.Object.String(), p.Request, p.Returns)
	explained := blocker != nil && (blocker.Reason == disruption.ReasonDenied || p.Request.NodeName != "")
	if !isPlaced(p) && !explained {
		why := cmp.Or(p.Preview.Aggregate(), "every node is selected for maintenance")
		alternatives := "wherever the other Pods go"
		if len(p.Hosts) > 0 {
			alternatives = "unless the other Pods are placed differently (" + output.JoinShort(p.Hosts) + ")"
		}
		add("fits on no node, "+alternatives+": "+why, disruption.NoPlaceCause(p.Object.String(), p.Preview, p.Hosts))
	}

	if p.Unmanaged {
		add("it has no controller to recreate it, so kubectl drain refuses to evict it", disruption.UnmanagedCause(p.Object.String()))
	}
	if blocker != nil {
		add(blocker.Message, predictor.BlockerCause(blocker, p.Request))
	}
	return found
}
