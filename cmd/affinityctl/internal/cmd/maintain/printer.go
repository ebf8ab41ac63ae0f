package maintain

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Answer returns the wording of the plan for the web UI.
func (r *Report) Answer() output.Answer { return r.Summary.Answer(r.describePlan()...) }

// Text formats the answer, its causes and the steps of the plan, wrapped to width.
func (r *Report) Text(width int) string {
	p := &output.SummaryPrinter{Width: width}
	p.Line(0, r.Summary.Headline)
	if len(r.Done) > 0 { // only --resume sets it
		p.Line(0, output.ListBetween("Already done: ", r.Done, "."))
	}
	if len(r.Summary.Causes) > 0 {
		p.Line(0, "")
		p.Causes(r.Summary.Causes)
	}

	for _, entry := range r.describePlan() {
		p.Line(0, "")
		p.Line(0, entry.Heading)
		for _, line := range entry.Lines {
			p.Line(len("1. "), line)
		}
	}
	p.Notes(r.Summary.Notes)
	return p.String()
}

// describePlan words the steps and their cost.
func (r *Report) describePlan() (entries []output.Entry) {
	if slices.ContainsFunc(r.Steps, func(s Step) bool { return len(s.Placeholders) > 0 }) {
		entries = append(entries, output.Entry{Severity: output.Harmless, Heading: disruption.PlaceholderDefinition})
	}
	for i := range r.Steps {
		entries = append(entries, r.Steps[i].describe(i+1))
	}
	return append(entries, output.Entry{Severity: output.Harmless, Heading: "Total: " + r.Cost.String() + "."})
}

// describe words the actions of one step, and the destination of each Pod and Machine that has one.
func (s *Step) describe(number int) output.Entry {
	entry := output.Entry{Severity: output.Harmless, Heading: output.ListBetween(fmt.Sprintf("%d. ", number), s.Nodes, ": "+s.summary())}
	add := func(severity output.Severity, line string) {
		entry.Severity = min(entry.Severity, severity)
		entry.Lines = append(entry.Lines, line)
	}

	if len(s.Cordon) > 0 {
		add(output.Harmless, output.ListBetween("cordon ", s.Cordon, " until maintenance is done"))
	}
	for _, placeholder := range s.Placeholders {
		if placeholder.Denied == "" {
			add(output.Harmless, placeholder.describe("reserve "+output.FormatQuantities(placeholder.Requests, "one Pod slot")+" with placeholder "+placeholder.Name))
		}
	}

	evicted := slices.Concat(s.Pods, s.Machines)
	moves := slices.DeleteFunc(slices.Clone(evicted), func(m Move) bool { return m.Node == "" || m.Unmanaged })
	listed := moves[:min(output.MaxListed, len(moves))]
	for _, move := range listed {
		add(output.Harmless, move.line())
	}
	if more := len(moves) - len(listed); more > 0 {
		add(output.Harmless, fmt.Sprintf("and %d more", more))
	}
	if blocked := len(evicted) - len(moves); blocked > 0 {
		add(output.Blocking, fmt.Sprintf("%d cannot move", blocked))
	}
	entry.Nodes = sets.List(sets.New(output.MapSlice(listed, func(m Move) string { return m.Node })...))
	if mayOmitNames := len(listed) < len(evicted) || len(s.Unreplaced) > 1 || len(s.emptyDirPods()) > 1; mayOmitNames {
		entry.Objects = s.listEvictions()
	}

	if len(s.Unreplaced) > 0 {
		add(output.Harmless, output.ListBetween(notReplaced+": ", output.MapSlice(s.Unreplaced, func(p disruption.Unreplaced) string { return p.Pod }), ""))
	}
	for _, loss := range disruption.WorkLosses(s.Unreplaced) {
		add(loss.Severity, loss.Heading)
	}
	if pods := s.emptyDirPods(); len(pods) > 0 {
		add(output.Uncertain, output.ListBetween(disruption.LosesData+": ", pods, ""))
	}
	for _, budget := range s.Budgets {
		if !budget.Stops {
			add(output.Harmless, fmt.Sprintf("step %d takes %d rounds of evictions for PodDisruptionBudget %s", number, budget.Rounds, budget.Budget))
		}
	}
	return entry
}

// listEvictions returns a line for each Pod and Machine that the step evicts.
func (s *Step) listEvictions() (lines []string) {
	add := func(line string, hasEmptyDir bool) {
		if hasEmptyDir {
			line += "; " + disruption.LosesData
		}
		lines = append(lines, line)
	}
	for _, move := range slices.Concat(s.Pods, s.Machines) {
		add(move.line(), move.EmptyDir)
	}
	for _, pod := range s.Unreplaced {
		add(pod.Pod+" is "+notReplaced, pod.EmptyDir)
	}
	return lines
}

const notReplaced = "evicted and not replaced"

func (p *Move) line() string { return p.Name + " " + p.destination() }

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
