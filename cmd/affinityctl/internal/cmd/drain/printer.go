package drain

import (
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Answer returns the wording of the report for the web UI.
func (r *Report) Answer() output.Answer {
	return r.Summary.Answer(slices.Concat(r.describeLosses(), r.describeDestinations(), r.describePlaceholder())...)
}

// Text formats the answer and its causes, and then the placeholder, wrapped to width.
func (r *Report) Text(width int) string {
	p := &output.SummaryPrinter{Width: width}
	p.Line(0, r.Summary.Headline)
	if len(r.Summary.Causes)+len(r.Unreplaced)+len(r.Elsewhere)+len(r.Machines) > 0 {
		p.Line(0, "")
	}
	p.Causes(r.Summary.Causes)
	p.Entries(r.describeLosses()...)
	p.Entries(r.describeDestinations()...)

	if placeholder := r.describePlaceholder(); len(placeholder) > 0 {
		p.Line(0, "")
		p.Entries(placeholder...)
	}
	p.Notes(r.Summary.Notes)
	return p.String()
}

// describeLosses names the Pods that lose work or data. They are not among the causes, because they do not stop the drain.
func (r *Report) describeLosses() []output.Entry {
	entries := disruption.WorkLosses(r.Unreplaced)
	if len(r.EmptyDir) > 0 {
		loss := output.Cause{Severity: output.Uncertain, Kind: "Pod", Names: r.EmptyDir, Problem: disruption.LosesData}
		entries = append(entries, loss.Entry())
	}
	return entries
}

// describeDestinations says where the Pods and Machines go that no cause names.
func (r *Report) describeDestinations() []output.Entry {
	return append(r.describeDestinationsOf("Pod", r.Elsewhere), r.describeDestinationsOf("Machine", r.Machines)...)
}

// describeDestinationsOf returns at most one entry.
func (r *Report) describeDestinationsOf(kind string, evicted []Elsewhere) []output.Entry {
	moved := slices.DeleteFunc(slices.Clone(evicted), func(e Elsewhere) bool {
		return slices.ContainsFunc(r.Summary.Causes, func(c output.Cause) bool { return c.Kind == kind && slices.Contains(c.Names, e.Pod) })
	})
	if len(moved) == 0 {
		return nil
	}

	entry := output.Entry{Severity: output.Harmless, Nodes: sets.List(sets.New(output.MapSlice(moved, func(e Elsewhere) string { return e.Node })...))}
	subject := kind + " " + moved[0].Pod
	if len(moved) > 1 {
		subject = "The " + kind + "s"
		if len(moved) < len(evicted) {
			subject = "The other " + output.Plural(len(moved), kind)
		}
		entry.Objects = output.MapSlice(moved, func(e Elsewhere) string { return e.Pod + wouldGoTo + e.Node })
	}
	entry.Heading = output.ListBetween(subject+wouldGoTo, entry.Nodes, ".")
	return []output.Entry{entry}
}

const wouldGoTo = " would go to "

// describePlaceholder says where the placeholder fits, and compares its two sizes.
func (r *Report) describePlaceholder() []output.Entry {
	if r.Placeholder == nil {
		return nil
	}

	sizes := output.Entry{
		Severity: output.Harmless,
		Heading:  disruption.PlaceholderDefinition,
		Header:   []string{"SIZE", "REQUESTS", "NODES", "EXCLUDED", "UNPLACED", "EXTRA", "HEADROOM"},
		Rows:     []output.Row{comparisonRow(surge.DrainSized, &r.Compare.DrainSized), comparisonRow(surge.WholeNode, &r.Compare.WholeNode)},
	}
	subject := disruption.PlaceholderDefinition + " A " + string(r.mode) + " one"
	switch {
	case r.Placeholder.Denied != "" || r.overQuota: // a note says why there is none
	case len(r.Absorb) == 0:
		sizes.Heading = subject + " needs a new node."
	default:
		sizes.Heading = output.ListBetween(subject+" fits on ", output.MapSlice(r.Absorb, func(h Host) string { return h.Node }), ".")
	}

	entries := []output.Entry{sizes}
	add := func(text string) { entries = append(entries, output.Entry{Severity: output.Harmless, Heading: text}) }
	if r.Compare.DrainSized.Headroom != nil || r.Compare.WholeNode.Headroom != nil {
		add("HEADROOM is based on current usage, which may change before the placeholder is created.")
	}
	if len(r.modeClasses) > 0 {
		add(output.ListBetween("Every class of the node asks for a whole-node placeholder: ", r.modeClasses, "."))
	}
	if len(r.Clamped) > 0 {
		add("The Pods request more than such a node has, so this is not reserved: " + output.FormatQuantities(r.Clamped, "") + ".")
	}
	if len(r.Residuals) > 0 {
		add("A whole-node placeholder also fits on nodes that run Pods: " + describeResiduals(r.Residuals) + ".")
	}
	return entries
}

// describeResiduals lists the occupied nodes that fit a whole-node placeholder, by their reasons.
func describeResiduals(all []Residual) string {
	reasonsOf := func(ofHost []Residual) string {
		return strings.Join(output.MapSlice(ofHost, func(r Residual) string { return r.Name }), ", ")
	}

	var parts []string
	for _, same := range output.GroupBy(output.GroupBy(all, func(r Residual) string { return r.Host }), reasonsOf) {
		hosts := output.MapSlice(same, func(ofHost []Residual) string { return ofHost[0].Host })
		parts = append(parts, output.Some(hosts, maxNamedHosts)+" ("+reasonsOf(same[0])+")")
	}
	return strings.Join(parts, "; ")
}

func comparisonRow(mode surge.Mode, size *Size) output.Row {
	requests, nodes, excluded := "refused", "-", "-"
	canBeBuilt := size.Requests != nil
	if canBeBuilt {
		requests = output.FormatQuantities(size.Requests, "one Pod slot")
		nodes = strconv.Itoa(size.Absorb)
		excluded = strconv.Itoa(size.Excluded)
	}

	headroom := "-"
	if size.Headroom != nil {
		headroom = strings.TrimSpace(string(size.Headroom.Verdict) + " " + output.FormatQuantities(size.Headroom.Short, ""))
	}

	unplaced := strconv.Itoa(len(size.Unplaced))
	return output.Row{Cells: []string{string(mode), requests, nodes, excluded, unplaced, output.FormatQuantities(size.Extra, "-"), headroom}}
}
