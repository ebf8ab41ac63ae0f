package preview

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/placement/maintenance"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Text is the plan for people.
func (m *Maintenance) Text(width int) string {
	var b strings.Builder
	line := func(indent int, format string, values ...any) {
		b.WriteString(output.Wrap(strings.Repeat(" ", indent)+fmt.Sprintf(format, values...), width, indent+2))
	}
	line(0, "%s", m.headline())
	for i := range m.Stops[:min(shown, len(m.Stops))] {
		line(2, "%s", m.Stops[i].String())
	}
	if more := len(m.Stops) - shown; more > 0 {
		line(2, "and %d more, all of which -o json lists", more)
	}
	if len(m.Done) > 0 {
		line(0, "Back already: %s.", some(m.Done))
	}
	for i := range m.Steps {
		line(0, "")
		m.Steps[i].text(i+1, line)
	}
	line(0, "")
	line(0, "It takes %s.", m.Cost.String())
	line(0, "In the order given, each node cordoned only in its turn, it would be %s.", m.Given.String())
	if len(m.Notes) > 0 {
		line(0, "")
	}
	return b.String() + output.Notes(m.Notes, width)
}

func (m *Maintenance) headline() string {
	nodes := 0
	for i := range m.Steps {
		nodes += len(m.Steps[i].Nodes)
	}
	text := fmt.Sprintf("Maintenance of %s, %d at a time.", plural(nodes, "node"), m.Parallel)
	switch {
	case len(m.Stops) > 0:
		text += " As things stand it cannot be carried out:"
	case !m.Works:
		text += " It may not work out: what is not sure is said below."
	}
	return text
}

// text is a step: what to do, and what becomes of whom.
func (s *MaintenanceStep) text(number int, line func(int, string, ...any)) {
	leaving := append(append([]MaintenancePod{}, s.Pods...), s.Machines...)
	line(0, "%d. %s: %s", number, strings.Join(s.Nodes, ", "), s.who())
	if len(s.Cordon) > 0 {
		line(3, "cordon %s: no host until it is back", strings.Join(s.Cordon, ", "))
	}
	for _, p := range s.Placeholders {
		line(3, "reserve %s by %s%s", written(p.Requests, "a Pod's place alone"), p.Name, p.landing())
	}
	for _, leaver := range leaving[:min(shown, len(leaving))] {
		line(3, "%s %s", leaver.Name, leaver.goes())
	}
	if more := len(leaving) - shown; more > 0 {
		line(3, "and %d more", more)
	}
	for i := range s.Budgets {
		budget := &s.Budgets[i]
		line(3, "PodDisruptionBudget %s%s", budget.Budget, budget.holds())
	}
}

func (s *MaintenanceStep) who() string {
	return movers(len(s.Pods), len(s.Machines), "leaves", "leave")
}

func (p *StepReserve) landing() string {
	switch {
	case p.Refused != "":
		return ", which a quota refuses: " + p.Refused
	case p.Stands != "":
		return ", which is on " + p.Stands + " already"
	case len(p.Hosts) == 0:
		return ", which only a new node could take"
	}
	return ", which could land on " + some(p.Hosts)
}

// goes says where one goes, and how sure that is.
func (p *MaintenancePod) goes() string {
	others := ""
	if more := p.Hosts - 1; more > 0 {
		others = fmt.Sprintf(" or %s", plural(more, "other"))
	}
	switch p.Verdict {
	case placed:
		return "goes to " + p.Node + others
	case perhaps:
		text := "may go to " + p.Node + others
		if len(p.Unknown) > 0 {
			text += " (" + strings.Join(p.Unknown, "; ") + ")"
		}
		return text
	default:
		return "has no place"
	}
}

// String is a cost for people.
func (c *MaintenanceCost) String() string {
	parts := []string{plural(c.Moves, "move") + ", " + twice(c.Twice), plural(c.Rounds, "round") + " of evictions"}
	if c.Unplaced > 0 {
		parts = append(parts, fmt.Sprintf("%d without a place", c.Unplaced))
	}
	return strings.Join(append(parts, "at most "+written(c.Reserved, "nothing")+" reserved"), "; ")
}

func twice(n int) string {
	if n == 0 {
		return "nobody twice"
	}
	return fmt.Sprintf("%d of them twice", n)
}

func plural(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

// Stop is what stops a plan.
type Stop struct {
	Kind    string `json:"kind"`           // Pod, Machine or PodDisruptionBudget
	Name    string `json:"name"`           // namespace/name
	Node    string `json:"node,omitempty"` // that a Pod or a Machine has to leave
	Reason  string `json:"reason"`         // NoPlace, Unmanaged, Returns or Budget
	Message string `json:"message"`
}

// String is a reason for people.
func (s *Stop) String() string {
	on := ""
	if s.Node != "" {
		on = " on " + s.Node
	}
	return fmt.Sprintf("%s %s%s: %s", s.Kind, s.Name, on, s.Message)
}

// stops lists what stops a plan.
func stops(plan *maintenance.Plan) []Stop {
	found := []Stop{}
	for i := range plan.Steps {
		for _, place := range plan.Steps[i].Places {
			found = append(found, stopsOf(&place)...)
		}
		for _, hold := range plan.Steps[i].Holds {
			if budget := budgetOf(hold); budget.Stops {
				found = append(found, Stop{Kind: "PodDisruptionBudget", Name: budget.Budget, Reason: "Budget", Message: strings.TrimLeft(budget.holds(), ": ")})
			}
		}
	}
	return found
}

func stopsOf(p *maintenance.Place) (found []Stop) {
	add := func(reason, message string) {
		found = append(found, Stop{kindOf(p), p.Object.String(), p.From, reason, message})
	}
	if p.Node == "" {
		add("NoPlace", "no place"+hope(p.Hosts)+": "+cmp.Or(p.Preview.Aggregate(), "every node is to be maintained"))
	}
	if p.Unmanaged {
		add("Unmanaged", "nothing creates it again, so kubectl drain refuses to evict it")
	}
	if p.Returns {
		add("Returns", "it tolerates the cordon, so it may be put back on a node of the plan")
	}
	return found
}

func kindOf(p *maintenance.Place) string {
	if p.Machine {
		return "Machine"
	}
	return "Pod"
}
