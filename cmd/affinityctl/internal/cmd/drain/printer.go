package drain

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Text formats the answer and its causes, and then the placeholder, wrapped to width.
func (r *Report) Text(width int) string {
	p := &output.SummaryPrinter{Width: width}
	p.Line(0, r.Summary.Headline)
	if len(r.Summary.Causes)+len(r.Elsewhere)+len(r.Machines) > 0 {
		p.Line(0, "")
	}
	p.Causes(r.Summary.Causes)
	r.printDestinations(p, "Pod", r.Elsewhere)
	r.printDestinations(p, "Machine", r.Machines)

	if r.Placeholder != nil {
		p.Line(0, "")
		r.printPlaceholder(p)
	}
	p.Notes(r.Summary.Notes)
	return p.String()
}

// printDestinations says where the Pods or Machines go that no cause names.
func (r *Report) printDestinations(p *output.SummaryPrinter, kind string, evicted []Elsewhere) {
	var names, nodes []string
	for _, e := range evicted {
		namesIt := func(c output.Cause) bool { return c.Kind == kind && slices.Contains(c.Names, e.Pod) }
		if !slices.ContainsFunc(r.Summary.Causes, namesIt) {
			names = append(names, e.Pod)
			nodes = append(nodes, e.Node)
		}
	}
	if len(names) == 0 {
		return
	}

	subject := "The " + kind + "s"
	if len(names) == 1 {
		subject = kind + " " + names[0]
	} else if len(names) < len(evicted) {
		subject = "The other " + output.Plural(len(names), kind)
	}
	slices.Sort(nodes)
	p.Line(0, output.ListBetween(subject+" would go to ", slices.Compact(nodes), "."))
}

// printPlaceholder says where the placeholder fits, and compares its two sizes.
func (r *Report) printPlaceholder(p *output.SummaryPrinter) {
	subject := disruption.PlaceholderDefinition + " A " + string(r.mode) + " one"
	switch {
	case r.Placeholder.Denied != "" || r.overQuota:
		p.Line(0, disruption.PlaceholderDefinition)
	case len(r.Absorb) == 0:
		p.Line(0, subject+" needs a new node.")
	default:
		p.Line(0, output.ListBetween(subject+" fits on ", output.MapSlice(r.Absorb, func(h Host) string { return h.Node }), "."))
	}

	header := []string{"  SIZE", "REQUESTS", "NODES", "EXCLUDED", "UNPLACED", "EXTRA", "HEADROOM"}
	rows := []output.Row{comparisonRow(surge.DrainSized, &r.Compare.DrainSized), comparisonRow(surge.WholeNode, &r.Compare.WholeNode)}
	p.WriteString(output.Table(p.Width, header, rows))

	if r.Compare.DrainSized.Headroom != nil || r.Compare.WholeNode.Headroom != nil {
		p.Line(0, "HEADROOM is based on current usage, which may change before the placeholder is created.")
	}
	if len(r.modeClasses) > 0 {
		p.Line(0, output.ListBetween("Every class of the node asks for a whole-node placeholder: ", r.modeClasses, "."))
	}
	if len(r.Clamped) > 0 {
		p.Line(0, "The Pods request more than such a node has, so this is not reserved: "+output.FormatQuantities(r.Clamped, "")+".")
	}
	if len(r.Residuals) > 0 {
		p.Line(0, "A whole-node placeholder also fits on nodes that run Pods: "+describeResiduals(r.Residuals)+".")
	}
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
	return output.Row{Cells: []string{"  " + string(mode), requests, nodes, excluded, unplaced, output.FormatQuantities(size.Extra, "-"), headroom}}
}
