package maintain

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/maintenance"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/drain"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Report is a plan for several nodes, for programs.
type Report struct {
	Works    bool     `json:"works"`    // everything has a place, nothing stops the plan, and nothing that it rests on is unknown
	Stops    []Stop   `json:"stops"`    // what stops the plan as things stand
	Done     []string `json:"done"`     // with --resume, nodes that are back
	Parallel int      `json:"parallel"` // nodes at a time
	Steps    []Step   `json:"steps"`
	Cost     Cost     `json:"cost"`
	Given    Cost     `json:"given"` // what it would cost in the order given, each node cordoned only in its turn
	Notes    []string `json:"notes"` // what the plan had to do without, and what it took for granted

	plan *maintenance.Plan
}

// Step is the nodes that are maintained at the same time.
type Step struct {
	Nodes        []string       `json:"nodes"`
	Cordon       []string       `json:"cordon"`       // before anything else
	Placeholders []Reservation  `json:"placeholders"` // that reserve room
	Pods         []Move         `json:"pods"`         // that leave
	Machines     []Move         `json:"machines"`     // that leave; kubectl drain does not move them
	Budgets      []drain.Budget `json:"budgets"`      // that hold up the drains
	Rounds       int            `json:"rounds"`       // of evictions, each waiting until the Pods of the one before are Ready again
}

// Reservation is a placeholder and where it could land.
type Reservation struct {
	drain.Placeholder
	Node  string   `json:"node"`  // whose Pods it is for
	Hosts []string `json:"hosts"` // that could take it; none: only a new node could
	// Yields says that the Pods preempt it. Else it is deleted before the drain.
	Yields  bool   `json:"yields"`
	Refused string `json:"refused,omitempty"` // why a quota of its namespace refuses it
	Stands  string `json:"stands,omitempty"`  // the node of one that is there already
}

// Move is a Pod or a Machine that leaves a node of the plan.
type Move struct {
	Name    string `json:"name"` // namespace/name
	From    string `json:"from"`
	Verdict string `json:"verdict"` // Placed, MayBePlaced where it depends on others or on what is not known, Contended or Nowhere
	Node    string `json:"node,omitempty"`
	// Hosts is how many nodes may take it, wherever the others go; Others are some of them
	// beside Node.
	Hosts   int      `json:"hosts"`
	Others  []string `json:"others,omitempty"`
	Reasons []string `json:"reasons,omitempty"` // why it has no place
	Unknown []string `json:"unknown,omitempty"` // what is not judged of it, or was not read
}

// Cost is what an order costs.
type Cost struct {
	Moves    int               `json:"moves"`    // of Pods and Machines
	Twice    int               `json:"twice"`    // Pods and Machines that move more than once
	Unplaced int               `json:"unplaced"` // that find no node when they have to leave
	Rounds   int               `json:"rounds"`   // of evictions
	Reserved map[string]string `json:"reserved"` // the most that is reserved at a time
}

// newReport makes the report of a plan. Where something is unread, such as the
// PodDisruptionBudgets, the plan is not known to work.
func newReport(plan *maintenance.Plan, parallel int, done, unread, notes []string) *Report {
	m := &Report{
		Done: output.NonNil(done), Parallel: parallel, Steps: output.MapSlice(plan.Steps, newStep), Stops: findStops(plan),
		Cost: newCost(plan.Cost), Given: newCost(plan.Given), Notes: slices.Concat([]string{}, unread, notes, preemptionNotes(plan)), plan: plan,
	}
	m.Works = len(m.Stops)+len(unread) == 0 && !slices.ContainsFunc(plan.Steps, func(s maintenance.Step) bool {
		return slices.ContainsFunc(s.Places, func(p maintenance.Place) bool { return !p.Sure })
	})
	return m
}

func newCost(c maintenance.Cost) Cost {
	return Cost{c.Moves, c.Twice, c.Unplaced, c.Rounds, drain.Quantities(c.Reserved)}
}

func newStep(s maintenance.Step) Step {
	step := Step{
		Nodes: s.Nodes, Cordon: output.NonNil(s.Cordon), Rounds: s.Rounds(), Pods: []Move{}, Machines: []Move{},
		Budgets:      output.MapSlice(s.Holds, drain.NewBudget),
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
	r := Reservation{Placeholder: drain.Placeholder{Name: p.Pod.Name, Requests: drain.Quantities(placement.Requests(p.Pod)), Tolerates: drain.ToleratedTaints(p.Pod)}, Node: p.For, Hosts: output.NonNil(p.Hosts), Yields: p.Yields, Stands: p.Stands}
	if p.OverQuota != nil {
		r.Refused = p.OverQuota.String()
	}
	return r
}

// maxOtherHosts is how many nodes are named beside the one to which a Pod goes.
const maxOtherHosts = 10

func newMove(p maintenance.Place) Move {
	others := slices.DeleteFunc(slices.Clone(p.Hosts), func(host string) bool { return host == p.Node })
	m := Move{Name: p.Object.String(), From: p.From, Verdict: verdictOf(&p), Node: p.Node, Hosts: len(p.Hosts),
		Others: others[:min(maxOtherHosts, len(others))], Unknown: p.Preview.Unknown()}
	if p.Node == "" {
		m.Reasons = p.Preview.Reasons()
	}
	return m
}

func verdictOf(p *maintenance.Place) string {
	switch {
	case p.Sure:
		return drain.VerdictPlaced
	case p.Node != "":
		return drain.VerdictMayBePlaced
	case len(p.Hosts) > 0:
		return drain.VerdictContended
	}
	return drain.VerdictNowhere
}

// preemptionNotes notes that there are placeholders which the Pods do not preempt.
func preemptionNotes(plan *maintenance.Plan) []string {
	for i := range plan.Steps {
		if slices.ContainsFunc(plan.Steps[i].Placeholders, func(p maintenance.Placeholder) bool { return !p.Yields }) {
			return []string{"each placeholder is deleted just before its drain, because the evicted Pods cannot preempt it; give it a lower priority with --priority-class to hold the capacity until they arrive"}
		}
	}
	return nil
}

// Stop is what stops a plan.
type Stop struct {
	Kind    string `json:"kind"`           // Pod, Machine or PodDisruptionBudget
	Name    string `json:"name"`           // namespace/name
	Node    string `json:"node,omitempty"` // that a Pod or a Machine has to leave
	Reason  string `json:"reason"`         // NoPlace, Unmanaged, Returns or Budget
	Message string `json:"message"`
}

// findStops lists what stops a plan.
func findStops(plan *maintenance.Plan) []Stop {
	found := []Stop{}
	for i := range plan.Steps {
		for _, place := range plan.Steps[i].Places {
			found = append(found, placeStops(&place)...)
		}
		for _, hold := range plan.Steps[i].Holds {
			if budget := drain.NewBudget(hold); budget.Stops {
				found = append(found, Stop{Kind: "PodDisruptionBudget", Name: budget.Budget, Reason: "Budget", Message: strings.TrimLeft(budget.Describe(), ": ")})
			}
		}
	}
	return found
}

func placeStops(p *maintenance.Place) (found []Stop) {
	add := func(reason, message string) {
		found = append(found, Stop{kindOf(p), p.Object.String(), p.From, reason, message})
	}
	if p.Node == "" {
		add("NoPlace", "fits on no node"+drain.DescribeAlternatives(p.Hosts)+": "+cmp.Or(p.Preview.Aggregate(), "every node is selected for maintenance"))
	}
	if p.Unmanaged {
		add("Unmanaged", "it has no controller to recreate it, so kubectl drain refuses to evict it")
	}
	if p.Returns {
		add("Returns", "it tolerates the cordon taint, so it may be scheduled again on a node under maintenance")
	}
	return found
}

func kindOf(p *maintenance.Place) string {
	if p.Machine {
		return "Machine"
	}
	return "Pod"
}
