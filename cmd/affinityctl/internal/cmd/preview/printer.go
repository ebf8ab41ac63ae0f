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

// wording has the results of a preview, in the order of the report.
type wording struct {
	conclusions []output.Entry // about existing workloads
	detailed    []*Item        // the Pods that get an entry of their own
	causes      []output.Cause // why the other Pods do not fit
	fitting     []output.Entry
}

// wording groups the Pods by their result. A single Pod, and with explain every Pod, is detailed instead.
func (r *Report) wording(explain bool) wording {
	w := wording{conclusions: r.describeConclusions()}
	for _, group := range r.groups() {
		if !explain || len(group[0].Matrix) == 0 {
			group = r.withoutExplained(group)
		}
		if len(group) == 0 {
			continue
		}

		first := group[0]
		switch {
		case explain && len(first.Matrix) > 0, len(r.Items) == 1 && first.Rejected == "" && !first.Running:
			w.detailed = append(w.detailed, group...)
		case first.Verdict == placement.Fits:
			w.fitting = append(w.fitting, describeFitting(group))
		default:
			w.causes = append(w.causes, first.limitObstacles(commonCause(group)))
		}
	}
	return w
}

// Answer returns the wording of the report for the web UI, which shows the Matrix of all Pods as one table.
func (r *Report) Answer() output.Answer {
	w := r.wording(false)
	return output.Answer{
		Headline: output.Label{Severity: r.severity(), Text: r.Headline()},
		Entries:  slices.Concat(w.conclusions, output.MapSlice(w.detailed, (*Item).describe), output.MapSlice(w.causes, output.Cause.Entry), w.fitting),
		Notes:    r.Remarks,
	}
}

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

	w := r.wording(true) // only --explain gives the items a Matrix
	p.Entries(w.conclusions...)
	for _, item := range w.detailed {
		p.Entries(item.describe())
		p.WriteString(item.explainTable(width))
	}
	p.Causes(w.causes)
	p.Entries(w.fitting...)

	if !notesComeFirst {
		p.Notes(r.Remarks)
	}
	return p.String()
}

// describeConclusions explains the conclusions about existing workloads. The headline already names a single one.
func (r *Report) describeConclusions() []output.Entry {
	if len(r.Records) == 1 {
		c := r.Records[0].Conclusion
		if c.Problem == "" && len(c.Fixes) == 0 {
			return nil
		}
		return []output.Entry{{Severity: conclusion.SeverityOf(c), Heading: c.Problem, Fixes: c.Fixes}}
	}

	var points []conclusion.Point
	for _, record := range r.Records {
		if record.Conclusion.Result != diagnose.ResultRuns {
			points = append(points, conclusion.PointOf(record, record.Conclusion))
		}
	}
	return conclusion.DescribeAll(conclusion.GroupByCause(points))
}

// withoutExplained drops the Pods whose failure the conclusion about their workload explains.
func (r *Report) withoutExplained(group []*Item) []*Item {
	return slices.DeleteFunc(group, func(i *Item) bool {
		explains := func(record *scan.WorkloadRecord) bool {
			result := record.Conclusion.Result
			return record.Object == i.workload && (result == diagnose.ResultDenied || result == diagnose.ResultPending)
		}
		return i.severity() == output.Blocking && slices.ContainsFunc(r.Records, explains)
	})
}

// describeFitting says where the Pods of one workload would run.
func describeFitting(group []*Item) output.Entry {
	first := group[0]
	cause := commonCause(group)
	const maxNames = 2
	subject := first.Object.Kind + " " + output.Some(cause.Names, maxNames)
	if workload := first.workloadTitle(); workload != "" && len(group) > 1 {
		subject = output.Plural(len(group), first.Object.Kind) + " of " + workload
	}

	entry := cause.Entry()
	entry.Nodes = destinations(group)
	switch {
	case first.Running:
		entry.Heading = output.ListBetween(subject+" would keep running on ", entry.Nodes, ".")
	case len(entry.Nodes) == 0: // another scheduler chooses the node
		entry.Heading = subject + " would fit."
	default:
		entry.Heading = output.ListBetween(subject+" would go to ", entry.Nodes, ".")
	}
	return entry
}

// limitObstacles applies --reasons.
func (i *Item) limitObstacles(cause output.Cause) output.Cause {
	if more := len(cause.Obstacles) - i.maxReasons; i.maxReasons > 0 && more > 0 {
		cause.Obstacles = cause.Obstacles[:i.maxReasons]
		cause.Details = slices.Insert(slices.Clone(cause.Details), 0, fmt.Sprintf("and %d more; use --reasons all", more))
	}
	return cause
}

// describe words the verdict on one Pod, why nodes reject it, and its candidates.
func (i *Item) describe() output.Entry {
	cause := i.cause()
	if len(i.Candidates) > 0 {
		cause.Obstacles = output.MapSlice(i.Reasons, func(reason string) output.Obstacle { return output.Obstacle{Text: reason} })
	}
	if i.UnmodelledPoints > 0 && len(i.Candidates) > 1 {
		cause.Details = append(cause.Details, fmt.Sprintf("scoring plugins that are not modelled can change a score by up to %d points", i.UnmodelledPoints))
	}

	entry := i.limitObstacles(cause).Entry()
	entry.Heading = i.Object.Kind + " " + i.name() + ": " + i.describeVerdict()
	entry.Header, entry.Rows = i.candidateTable()
	return entry
}

func (i *Item) describeVerdict() string {
	if i.Running {
		return "Fits, keeps running on " + i.Winner
	}

	text := fmt.Sprintf("%s, %d of %d nodes", verdictText(i.Verdict), i.CandidateCount, i.total)
	if i.Winner != "" {
		text += fmt.Sprintf(", %s would choose %s", i.Profile, i.Winner)
	}
	text += i.DescribeTie()
	if i.Shortfall != "" {
		text += ", " + i.Shortfall + " short"
	}
	return text
}

// DescribeTie returns what follows the Winner if other nodes have the same score, and otherwise "".
func (i *Item) DescribeTie() string {
	if len(i.Tie) <= 1 {
		return ""
	}
	return fmt.Sprintf(" (%d nodes tied)", len(i.Tie))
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
func (i *Item) candidateTable() (header []string, rows []output.Row) {
	if len(i.Candidates) == 0 {
		return nil, nil
	}

	// All candidates have the same optional columns.
	tiers := i.Candidates[0].Affinity.InstanceCount != nil
	odds := i.Candidates[0].Odds > 0
	header = []string{"NODE"}
	if tiers {
		header = append(header, "TIER", "NEIGHBOURS")
	}
	if odds {
		header = append(header, "ODDS")
	}
	header = append(header, "SCORE", "TERMS")

	for _, c := range i.Candidates[:min(output.MaxListed, len(i.Candidates))] {
		cells := []string{c.Node}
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
	return header, rows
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
