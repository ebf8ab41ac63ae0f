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
)

// This file prints a preview. Several lines are about binary affinity, which is an annotation in which a Pod names
// the tags of other Pods that it wants to run with, or away from.

// isPlainRejection reports whether admission rejects the Pod, and --explain has not asked for details by node.
func (i *Item) isPlainRejection() bool { return i.Rejected != "" && len(i.Matrix) == 0 }

// Text formats the conclusions about existing workloads, and then the verdict, reasons and candidate nodes of each Pod.
func (r *Report) Text(width int) string {
	var items []string
	for _, record := range r.Records {
		onlyConclusion := conclusion.Points(record)[:1] // the other points are the workload's further findings
		items = append(items, conclusion.Entry(conclusion.Name(record.Object), record.Observed.Pods, onlyConclusion, width))
	}

	shown := map[string]bool{} // rejections, which the Pods of a workload share
	for i := range r.Items {
		item := &r.Items[i]
		// Such an item stands for the scan's conclusion, which the loop above has printed.
		if item.IsWorkload {
			continue
		}

		text := item.text(width)
		if item.isPlainRejection() && !shown[item.Rejected] {
			shown[item.Rejected] = true
			text += output.Wrap("  "+item.Problem, width, 4) + output.Fix(item.Fixes, "  ", width)
		}
		items = append(items, text)
	}
	return strings.Join(items, "\n") + output.Notes(r.Notes, width)
}

func (i *Item) text(width int) string {
	title := output.Title(i.Object.Kind, i.Object.Namespace, i.Object.Name) + ": "
	switch {
	case i.Running:
		return output.Wrap(title+"Fits, keeps running on "+i.Winner, width, 4)
	case i.isPlainRejection():
		return output.Wrap(title+verdictText(i.Verdict)+", it would not be created", width, 4)
	}

	lines := append([]string{}, i.Reasons...)
	isLimited := i.maxReasons > 0
	if isLimited && len(lines) > i.maxReasons {
		more := len(lines) - i.maxReasons
		lines = append(lines[:i.maxReasons], fmt.Sprintf("and %d more; use --reasons all to show them", more))
	}
	lines = append(lines, i.unknown...)
	if i.OldPods > 0 {
		lines = append(lines, fmt.Sprintf("the rollout stalls: %d old Pod(s) keep running until new ones are available; a higher maxUnavailable would delete them first", i.OldPods))
	}
	if len(i.NodePools) > 0 {
		lines = append(lines, "only existing nodes were checked; Karpenter may add one from NodePool "+strings.Join(i.NodePools, ", "))
	}
	if i.UnmodelledPoints > 0 && len(i.Candidates) > 1 {
		lines = append(lines, fmt.Sprintf("scoring plugins that are not modelled can change a score by up to %d points", i.UnmodelledPoints))
	}
	lines = append(lines, i.noEffectLines()...)
	if len(i.FirstOfGroup) > 0 {
		lines = append(lines, fmt.Sprintf("the Pod requires its own tag %s, which no scheduled Pod in its namespace has yet; start the group with a Pod that has the tag but does not require it, or use prefer_with_tag",
			strings.Join(i.FirstOfGroup, ", ")))
	}

	var b strings.Builder
	b.WriteString(output.Wrap(title+i.headline(), width, 4))
	for _, line := range lines {
		b.WriteString(output.Wrap("  "+line, width, 4))
	}
	return b.String() + i.candidateTable(width) + i.explainTable(width)
}

func (i *Item) headline() string {
	text := fmt.Sprintf("%s, %d of %d nodes", verdictText(i.Verdict), i.CandidateCount, i.total)
	if i.Scheduler != "" {
		text += fmt.Sprintf("; uses scheduler %s, so only the standard filters were checked", i.Scheduler)
	}
	if i.Winner != "" {
		text += fmt.Sprintf(", %s would choose %s", i.Profile, i.Winner)
	}
	if len(i.Tie) > 1 {
		text += fmt.Sprintf(" (%d nodes tied)", len(i.Tie))
	}
	if i.Shortfall != "" {
		text += ", " + i.Shortfall + " short"
	}
	if i.Full != "" {
		text += ", " + i.Full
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

// noEffectLines explains why the Pod's binary affinity preferences could not take effect.
func (i *Item) noEffectLines() []string {
	switch {
	case i.Informative: // the preferences could take effect, or the Pod has none
		return nil
	case i.AffineNode != "": // the node that the Pod prefers most is not a candidate
		return []string{fmt.Sprintf("binary affinity has no effect: %s (%s)", i.InformativeReason, i.AffineNode)}
	}
	return []string{"binary affinity has no effect: " + i.InformativeReason}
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
