package preview

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/maintenance"
)

// Maintenance is a plan for several nodes, for programs.
type Maintenance struct {
	Works    bool              `json:"works"`    // everything has a place, nothing stops the plan, and nothing that it rests on is unknown
	Stops    []Stop            `json:"stops"`    // what stops the plan as things stand
	Done     []string          `json:"done"`     // with --resume, nodes that are back
	Parallel int               `json:"parallel"` // nodes at a time
	Steps    []MaintenanceStep `json:"steps"`
	Cost     MaintenanceCost   `json:"cost"`
	Given    MaintenanceCost   `json:"given"` // what it would cost in the order given, each node cordoned only in its turn
	Notes    []string          `json:"notes"` // what the plan had to do without, and what it took for granted

	plan *maintenance.Plan
}

// MaintenanceStep is the nodes that are maintained at the same time.
type MaintenanceStep struct {
	Nodes        []string         `json:"nodes"`
	Cordon       []string         `json:"cordon"`       // before anything else
	Placeholders []StepReserve    `json:"placeholders"` // that reserve room
	Pods         []MaintenancePod `json:"pods"`         // that leave
	Machines     []MaintenancePod `json:"machines"`     // that leave; kubectl drain does not move them
	Budgets      []Budget         `json:"budgets"`      // that hold up the drains
	Rounds       int              `json:"rounds"`       // of evictions, each waiting until the Pods of the one before are Ready again
}

// StepReserve is a placeholder and where it could land.
type StepReserve struct {
	Placeholder
	Node  string   `json:"node"`  // whose Pods it is for
	Hosts []string `json:"hosts"` // that could take it; none: only a new node could
	// Yields says that the Pods preempt it. Else it is deleted before the drain.
	Yields  bool   `json:"yields"`
	Refused string `json:"refused,omitempty"` // why a quota of its namespace refuses it
	Stands  string `json:"stands,omitempty"`  // the node of one that is there already
}

// MaintenancePod is a Pod or a Machine that leaves a node of the plan.
type MaintenancePod struct {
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

// MaintenanceCost is what an order costs.
type MaintenanceCost struct {
	Moves    int               `json:"moves"`    // of Pods and Machines
	Twice    int               `json:"twice"`    // Pods and Machines that move more than once
	Unplaced int               `json:"unplaced"` // that find no node when they have to leave
	Rounds   int               `json:"rounds"`   // of evictions
	Reserved map[string]string `json:"reserved"` // the most that is reserved at a time
}

// NewMaintenance makes the report of a plan. Where something is unread, such as the
// PodDisruptionBudgets, the plan is not known to work.
func NewMaintenance(plan *maintenance.Plan, parallel int, done, unread, notes []string) *Maintenance {
	m := &Maintenance{
		Done: list(done), Parallel: parallel, Steps: each(plan.Steps, stepOf), Stops: stops(plan),
		Cost: costOf(plan.Cost), Given: costOf(plan.Given), Notes: slices.Concat([]string{}, unread, notes, firstToGo(plan)), plan: plan,
	}
	m.Works = len(m.Stops)+len(unread) == 0 && !slices.ContainsFunc(plan.Steps, func(s maintenance.Step) bool {
		return slices.ContainsFunc(s.Places, func(p maintenance.Place) bool { return !p.Sure })
	})
	return m
}

func costOf(c maintenance.Cost) MaintenanceCost {
	return MaintenanceCost{c.Moves, c.Twice, c.Unplaced, c.Rounds, quantities(c.Reserved)}
}

func stepOf(s maintenance.Step) MaintenanceStep {
	step := MaintenanceStep{
		Nodes: s.Nodes, Cordon: list(s.Cordon), Rounds: s.Rounds(), Pods: []MaintenancePod{}, Machines: []MaintenancePod{},
		Budgets:      each(s.Holds, budgetOf),
		Placeholders: each(s.Placeholders, reserveOf),
	}
	for _, place := range s.Places {
		if place.Machine {
			step.Machines = append(step.Machines, leaver(place))
		} else {
			step.Pods = append(step.Pods, leaver(place))
		}
	}
	return step
}

func reserveOf(p maintenance.Placeholder) StepReserve {
	r := StepReserve{Placeholder: Placeholder{Name: p.Pod.Name, Requests: quantities(placement.Requests(p.Pod)), Tolerates: tolerated(p.Pod)}, Node: p.For, Hosts: list(p.Hosts), Yields: p.Yields, Stands: p.Stands}
	if p.OverQuota != nil {
		r.Refused = p.OverQuota.String()
	}
	return r
}

// othersShown is how many nodes are named beside the one to which a Pod goes.
const othersShown = 10

func leaver(p maintenance.Place) MaintenancePod {
	others := slices.DeleteFunc(slices.Clone(p.Hosts), func(host string) bool { return host == p.Node })
	m := MaintenancePod{Name: p.Object.String(), From: p.From, Verdict: verdictOf(&p), Node: p.Node, Hosts: len(p.Hosts),
		Others: others[:min(othersShown, len(others))], Unknown: p.Preview.Unknown()}
	if p.Node == "" {
		m.Reasons = p.Preview.Reasons()
	}
	return m
}

func verdictOf(p *maintenance.Place) string {
	switch {
	case p.Sure:
		return placed
	case p.Node != "":
		return perhaps
	case len(p.Hosts) > 0:
		return contended
	}
	return nowhere
}

// firstToGo notes that there are placeholders which the Pods do not preempt.
func firstToGo(plan *maintenance.Plan) []string {
	for i := range plan.Steps {
		if slices.ContainsFunc(plan.Steps[i].Placeholders, func(p maintenance.Placeholder) bool { return !p.Yields }) {
			return []string{"each placeholder goes right before the Pods do, since Pods preempt none of their own priority; with a --priority-class of a lower value it holds the room until they come"}
		}
	}
	return nil
}
