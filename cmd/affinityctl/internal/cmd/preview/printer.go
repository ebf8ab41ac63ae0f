package preview

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
)

// Text formats the answer, and then the Pods by their result. A single Pod, and every Pod with --explain, also gets
// its candidate nodes and their scores.
func (r *Report) Text(width int) string {
	p := &output.SummaryPrinter{Width: width}
	p.Line(0, r.Headline())

	// The notes say what an incomplete preview has left out.
	notesComeFirst := r.Incomplete && r.Worst() == placement.Fits
	if notesComeFirst {
		p.Notes(r.Remarks)
	}
	if len(r.Items) > 0 {
		p.Line(0, "")
	}

	r.printConclusions(p)

	var causes []output.Cause
	var fitting [][]*Item
	for _, group := range r.Groups() {
		if group = r.withoutExplained(group); len(group) == 0 {
			continue
		}

		first := group[0]
		isDetailed := len(first.Matrix) > 0 || len(r.Items) == 1 && first.Rejected == "" && !first.Running
		switch {
		case isDetailed:
			for _, item := range group {
				item.print(p)
			}
		case first.Verdict == placement.Fits:
			fitting = append(fitting, group)
		default:
			causes = append(causes, first.limitObstacles(Cause(group)))
		}
	}
	p.Causes(causes)
	for _, group := range fitting {
		printFitting(p, group)
	}

	if !notesComeFirst {
		p.Notes(r.Remarks)
	}
	return p.String()
}

// printConclusions explains the conclusions about existing workloads. The headline already names a single one.
func (r *Report) printConclusions(p *output.SummaryPrinter) {
	if len(r.Records) == 1 {
		c := r.Records[0].Conclusion
		if c.Problem != "" {
			p.Line(0, c.Problem)
		}
		p.Explain(&output.Cause{Fixes: c.Fixes})
		return
	}

	var points []conclusion.Point
	for _, record := range r.Records {
		if record.Conclusion.Result != diagnose.ResultRuns {
			points = append(points, conclusion.PointOf(record, record.Conclusion))
		}
	}
	p.WriteString(strings.Join(conclusion.Entries(conclusion.GroupByCause(points), p.Width), ""))
}

// withoutExplained drops the Pods whose failure the conclusion about their workload explains, unless --explain is set.
func (r *Report) withoutExplained(group []*Item) []*Item {
	return slices.DeleteFunc(group, func(i *Item) bool {
		explains := func(record *scan.WorkloadRecord) bool {
			result := record.Conclusion.Result
			return record.Object == i.workload && (result == diagnose.ResultDenied || result == diagnose.ResultPending)
		}
		return i.severity() == output.Blocking && len(i.Matrix) == 0 && slices.ContainsFunc(r.Records, explains)
	})
}

// printFitting says where the Pods of one workload would run.
func printFitting(p *output.SummaryPrinter, group []*Item) {
	first := group[0]
	cause := Cause(group)
	const maxNames = 2
	subject := first.Object.Kind + " " + output.Some(cause.Names, maxNames)
	if workload := first.workloadTitle(); workload != "" && len(group) > 1 {
		subject = output.Plural(len(group), first.Object.Kind) + " of " + workload
	}

	switch nodes := Destinations(group); {
	case first.Running:
		p.Line(0, output.ListBetween(subject+" would keep running on ", nodes, "."))
	case len(nodes) == 0: // another scheduler chooses the node
		p.Line(0, subject+" would fit.")
	default:
		p.Line(0, output.ListBetween(subject+" would go to ", nodes, "."))
	}
	p.Explain(&cause)
}

// limitObstacles applies --reasons.
func (i *Item) limitObstacles(cause output.Cause) output.Cause {
	if more := len(cause.Obstacles) - i.maxReasons; i.maxReasons > 0 && more > 0 {
		cause.Obstacles = cause.Obstacles[:i.maxReasons]
		cause.Details = slices.Insert(slices.Clone(cause.Details), 0, fmt.Sprintf("and %d more; use --reasons all", more))
	}
	return cause
}

// print writes the verdict on one Pod, why nodes reject it, and its candidates.
func (i *Item) print(p *output.SummaryPrinter) {
	cause := i.cause()
	if len(i.Candidates) > 0 {
		cause.Obstacles = output.MapSlice(i.Reasons, func(reason string) output.Obstacle { return output.Obstacle{Text: reason} })
	}
	if i.UnmodelledPoints > 0 && len(i.Candidates) > 1 {
		cause.Details = append(cause.Details, fmt.Sprintf("scoring plugins that are not modelled can change a score by up to %d points", i.UnmodelledPoints))
	}
	cause = i.limitObstacles(cause)

	p.Line(0, i.Object.Kind+" "+i.name()+": "+i.describeVerdict())
	p.Explain(&cause)
	p.WriteString(i.candidateTable(p.Width) + i.explainTable(p.Width))
}

func (i *Item) describeVerdict() string {
	if i.Running {
		return "Fits, keeps running on " + i.Winner
	}

	text := fmt.Sprintf("%s, %d of %d nodes", verdictText(i.Verdict), i.CandidateCount, i.total)
	if i.Winner != "" {
		text += fmt.Sprintf(", %s would choose %s", i.Profile, i.Winner)
	}
	if len(i.Tie) > 1 {
		text += fmt.Sprintf(" (%d nodes tied)", len(i.Tie))
	}
	if i.Shortfall != "" {
		text += ", " + i.Shortfall + " short"
	}
	return text
}

// verdictText returns the verdict as shown in a headline.
func verdictText(v placement.Verdict) string {
	if v == placement.MayFit {
		return "may fit"
	}
	return string(v)
}

// candidateTable lists the best candidates. If the Pod has binary affinity preferences, it also
// shows the tier of each node, which is how well the node satisfies them.
func (i *Item) candidateTable(width int) string {
	if len(i.Candidates) == 0 {
		return ""
	}

	// All candidates have the same optional columns.
	tiers := i.Candidates[0].Affinity.InstanceCount != nil
	odds := i.Candidates[0].Odds > 0
	header := []string{"  NODE"}
	if tiers {
		header = append(header, "TIER", "NEIGHBOURS")
	}
	if odds {
		header = append(header, "ODDS")
	}
	header = append(header, "SCORE", "TERMS")

	var rows []output.Row
	for _, c := range i.Candidates[:min(output.MaxListed, len(i.Candidates))] {
		cells := []string{"  " + c.Node}
		if tiers {
			cells = append(cells, fmt.Sprintf("%+d", c.Tier), strconv.Itoa(*c.Affinity.InstanceCount))
		}
		if odds {
			cells = append(cells, fmt.Sprintf("%.0f%%", 100*c.Odds))
		}
		rows = append(rows, output.Row{Cells: append(cells, strconv.FormatInt(c.Score, 10), c.formatTerms())})
	}
	if more := len(i.Candidates) - len(rows); more > 0 {
		rows[len(rows)-1].Note = fmt.Sprintf("and %d more", more)
	}
	return output.Table(width, header, rows)
}

func (c *Candidate) formatTerms() string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(c.Terms)) {
		parts = append(parts, fmt.Sprintf("%s %+d", name, c.Terms[name]))
	}
	return cmp.Or(strings.Join(parts, ", "), "-")
}

// explainTable lists, for each node, the filter stages that reject it and the single change, if any,
// that would make it a candidate.
func (i *Item) explainTable(width int) string {
	if len(i.Matrix) == 0 {
		return ""
	}

	var rows []output.Row
	for _, n := range i.Matrix {
		rows = append(rows, n.lines(i.Stages)...)
	}
	return output.Table(width, []string{"  NODE", "STAGE", "REASON"}, rows)
}

// lines returns the table rows of one node, in stage order.
func (n *Row) lines(stages []Stage) []output.Row {
	if len(n.Reasons) == 0 {
		return []output.Row{{Cells: []string{"  " + n.Node, "-", "candidate"}}}
	}

	var rows []output.Row
	for _, stage := range stages {
		if reason, ok := n.Reasons[stage.Stage]; ok {
			rows = append(rows, output.Row{Cells: []string{"  " + n.Node, stage.Stage, reason}})
		}
	}
	if n.Fix != "" && len(rows) > 0 {
		rows[len(rows)-1].Note = "  fix: " + n.Fix
	}
	return rows
}
