package maintain

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/drain"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Text formats the plan, wrapped to width.
func (r *Report) Text(width int) string {
	var b strings.Builder
	line := func(indent int, format string, values ...any) {
		b.WriteString(output.Wrap(strings.Repeat(" ", indent)+fmt.Sprintf(format, values...), width, indent+2))
	}

	line(0, "%s", r.headline())
	problems := r.Uncertain // set only if nothing blocks the plan
	if len(r.Stops) > 0 {
		problems = output.MapSlice(r.Stops, func(s Stop) string { return s.String() })
	}
	for _, problem := range problems[:min(output.MaxListed, len(problems))] {
		line(2, "%s", problem)
	}
	if more := len(problems) - output.MaxListed; more > 0 {
		line(2, "and %d more; use -o json to list all", more)
	}
	if len(r.Done) > 0 {
		line(0, "Already done: %s.", output.JoinShort(r.Done))
	}

	for i := range r.Steps {
		line(0, "")
		r.Steps[i].print(i+1, line)
	}

	line(0, "")
	line(0, "Total: %s.", r.Cost.String())
	line(0, "For comparison, in the order given and cordoning each node just before its drain: %s.", r.Given.String())
	if len(r.Notes) > 0 {
		line(0, "")
	}
	return b.String() + output.Notes(r.Notes, width)
}

func (r *Report) headline() string {
	nodes := 0
	for i := range r.Steps {
		nodes += len(r.Steps[i].Nodes)
	}
	text := fmt.Sprintf("Maintenance of %s, %d at a time.", output.Plural(nodes, "node"), r.Parallel)
	switch {
	case r.NeedsRolling:
		text += " Use --rolling. The plan is blocked only because it cordons all the nodes at once:"
	case len(r.Stops) > 0:
		text += " The plan is blocked:"
	case !r.Works:
		text += " The plan is uncertain:"
	}
	return text
}

// print writes the actions of one step and the destination of each Pod and Machine.
func (s *Step) print(number int, line func(indent int, format string, values ...any)) {
	line(0, "%d. %s: %s", number, strings.Join(s.Nodes, ", "), s.summary())
	if len(s.Cordon) > 0 {
		line(3, "cordon %s until maintenance is done", strings.Join(s.Cordon, ", "))
	}
	for _, p := range s.Placeholders {
		if p.Denied != "" {
			line(3, "skip placeholder %s: %s", p.Name, p.Denied)
			continue
		}
		line(3, "reserve %s with placeholder %s%s", output.FormatQuantities(p.Requests, "one Pod slot"), p.Name, p.describeHosts())
	}

	moves := slices.Concat(s.Pods, s.Machines)
	for _, move := range moves[:min(output.MaxListed, len(moves))] {
		line(3, "%s %s", move.Name, move.destination())
	}
	if more := len(moves) - output.MaxListed; more > 0 {
		line(3, "and %d more", more)
	}

	if len(s.Unreplaced) > 0 {
		line(3, "evicted and not replaced: %s", output.JoinShort(output.MapSlice(s.Unreplaced, func(p drain.Unreplaced) string { return p.Pod })))
	}
	if pods := s.emptyDirPods(); len(pods) > 0 {
		line(3, "emptyDir data is deleted: %s", output.JoinShort(pods))
	}
	for i := range s.Budgets {
		budget := &s.Budgets[i]
		line(3, "PodDisruptionBudget %s%s", budget.Budget, budget.Describe())
	}
}

// emptyDirPods returns the names of the evicted Pods that have an emptyDir volume.
func (s *Step) emptyDirPods() (names []string) {
	for i := range s.Pods {
		if s.Pods[i].EmptyDir {
			names = append(names, s.Pods[i].Name)
		}
	}
	for _, pod := range s.Unreplaced {
		if pod.EmptyDir {
			names = append(names, pod.Pod)
		}
	}
	return names
}

func (s *Step) summary() string {
	return drain.CountMovers(len(s.Pods), len(s.Machines))
}

func (p *Reservation) describeHosts() string {
	switch {
	case p.Refused != "":
		return ", which exceeds a quota: " + p.Refused
	case p.Stands != "": // the node of a placeholder from an earlier run
		return ", which already exists on " + p.Stands
	case len(p.Hosts) == 0:
		return ", which needs a new node"
	}
	return ", which fits on " + output.JoinShort(p.Hosts)
}

// destination describes where a Pod or Machine goes, and whether that is certain.
func (p *Move) destination() string {
	others := ""
	if more := p.Hosts - 1; more > 0 { // Hosts counts the nodes that fit, including p.Node
		others = fmt.Sprintf(" or %s", output.Plural(more, "other node"))
	}
	switch p.Verdict {
	case drain.VerdictPlaced:
		return "goes to " + p.Node + others
	case drain.VerdictMayBePlaced:
		text := "may go to " + p.Node + others
		if len(p.Unknown) > 0 {
			text += " (" + strings.Join(p.Unknown, "; ") + ")"
		}
		return text
	default:
		return "fits on no node"
	}
}

// String formats the cost as one line.
func (c *Cost) String() string {
	repeats := "nothing moved twice"
	if c.Twice > 0 {
		repeats = output.Plural(c.Twice, "object") + " moved more than once"
	}
	parts := []string{output.Plural(c.Moves, "move") + ", " + repeats, output.Plural(c.Rounds, "round") + " of evictions"}
	if c.Unplaced > 0 {
		parts = append(parts, fmt.Sprintf("%d without a node", c.Unplaced))
	}
	return strings.Join(append(parts, "peak reservation: "+output.FormatQuantities(c.Reserved, "none")), "; ")
}

// String formats the blocker as one line.
func (s *Stop) String() string {
	on := ""
	if s.Node != "" {
		on = " on " + s.Node
	}
	return fmt.Sprintf("%s %s%s: %s", s.Kind, s.Name, on, s.Message)
}
