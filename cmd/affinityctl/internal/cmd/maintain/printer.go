package maintain

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Text formats the answer, its causes and the steps of the plan, wrapped to width.
func (r *Report) Text(width int) string {
	p := &output.SummaryPrinter{Width: width}
	p.Line(0, r.Summary.Headline)
	if len(r.Done) > 0 {
		p.Line(0, output.ListBetween("Already done: ", r.Done, "."))
	}
	if len(r.Summary.Causes) > 0 {
		p.Line(0, "")
		p.Causes(r.Summary.Causes)
	}
	if slices.ContainsFunc(r.Steps, func(s Step) bool { return len(s.Placeholders) > 0 }) {
		p.Line(0, "")
		p.Line(0, disruption.PlaceholderDefinition)
	}

	for i := range r.Steps {
		p.Line(0, "")
		r.Steps[i].print(p, i+1)
	}

	p.Line(0, "")
	p.Line(0, "Total: "+r.Cost.String()+".")
	p.Notes(r.Summary.Notes)
	return p.String()
}

// print writes the actions of one step, and the destination of each Pod and Machine that has one.
func (s *Step) print(p *output.SummaryPrinter, number int) {
	p.Line(0, output.ListBetween(fmt.Sprintf("%d. ", number), s.Nodes, ": "+s.summary()))
	if len(s.Cordon) > 0 {
		p.Line(3, output.ListBetween("cordon ", s.Cordon, " until maintenance is done"))
	}
	for _, placeholder := range s.Placeholders {
		if placeholder.Denied == "" {
			p.Line(3, placeholder.describe("reserve "+output.FormatQuantities(placeholder.Requests, "one Pod slot")+" with placeholder "+placeholder.Name))
		}
	}

	moves := slices.DeleteFunc(slices.Concat(s.Pods, s.Machines), func(m Move) bool { return m.Node == "" || m.Unmanaged })
	for _, move := range moves[:min(output.MaxListed, len(moves))] {
		p.Line(3, move.Name+" "+move.destination())
	}
	if more := len(moves) - output.MaxListed; more > 0 {
		p.Line(3, fmt.Sprintf("and %d more", more))
	}
	if blocked := len(s.Pods) + len(s.Machines) - len(moves); blocked > 0 {
		p.Line(3, fmt.Sprintf("%d cannot move", blocked))
	}

	if len(s.Unreplaced) > 0 {
		p.Line(3, output.ListBetween("evicted and not replaced: ", output.MapSlice(s.Unreplaced, func(p disruption.Unreplaced) string { return p.Pod }), ""))
	}
	if pods := s.emptyDirPods(); len(pods) > 0 {
		p.Line(3, output.ListBetween("emptyDir data is deleted: ", pods, ""))
	}
	for _, budget := range s.Budgets {
		if !budget.Stops {
			p.Line(3, fmt.Sprintf("step %d takes %d rounds of evictions for PodDisruptionBudget %s", number, budget.Rounds, budget.Budget))
		}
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
	return disruption.CountMovers(len(s.Pods), len(s.Machines))
}

// describe adds where the placeholder fits to a text that names it.
func (p *Reservation) describe(text string) string {
	switch {
	case p.Refused != "":
		return text + ", which exceeds a quota: " + p.Refused
	case p.Stands != "": // the node of a placeholder from an earlier run
		return text + ", which already exists on " + p.Stands
	case len(p.Hosts) == 0:
		return text + ", which needs a new node"
	case len(p.Hosts) == 1:
		return text + ", which fits on " + p.Hosts[0]
	}
	return text + ", which fits on " + output.Plural(len(p.Hosts), "node")
}

// destination describes where a Pod or Machine goes, and whether that is certain.
func (p *Move) destination() string {
	others := ""
	if more := p.Hosts - 1; more > 0 { // Hosts counts the nodes that fit, including p.Node
		others = " or " + output.Plural(more, "other node")
	}

	switch {
	case p.Unmanaged:
		return "is not recreated"
	case p.Verdict == disruption.VerdictPlaced:
		return "goes to " + p.Node + others
	case p.Verdict == disruption.VerdictMayBePlaced:
		return "may go to " + p.Node + others
	}
	return "fits on no node"
}

// String formats the cost as one line.
func (c *Cost) String() string {
	repeats := "nothing moved twice"
	if c.Twice > 0 {
		repeats = output.Plural(c.Twice, "object") + " moved more than once"
	}
	parts := []string{output.Plural(c.Moves, "move") + ", " + repeats, output.Plural(c.Rounds, "round") + " of evictions"}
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
