package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// These limits keep the text on about one screen. JSON and YAML are complete.
const (
	maxNamespaceRows    = 10
	maxFindingsPerCheck = 5
	maxStoppedWorkloads = 20
)

// Text formats the answer, what needs attention, the checks and the namespaces.
func (r *Report) Text(width int) string {
	var findings strings.Builder
	isStopped := r.StoppedFilter()
	urgency := func(c Check) int { // only a problem, such as that of the server, comes before Pending or denied Pods
		if c.Result != Problem && slices.ContainsFunc(c.Findings, isStopped) {
			return 2*rank(Problem) - 1
		}
		return 2 * rank(c.Result)
	}
	for _, c := range slices.SortedStableFunc(slices.Values(r.Checks), func(a, b Check) int { return urgency(b) - urgency(a) }) {
		r.writeFindings(&findings, &c, isStopped, width)
	}

	sections := []string{output.Wrap(r.answer(), width, 2)}
	if findings.Len() > 0 {
		sections = append(sections, findings.String())
	}
	sections = append(sections, r.checkTable(width))
	if len(r.Namespaces) > 0 {
		sections = append(sections, r.namespaceTable(width))
	}
	return strings.Join(sections, "\n")
}

func (r *Report) checkTable(width int) string {
	nameWidth := 0
	for _, c := range r.Checks {
		nameWidth = max(nameWidth, len(c.Name))
	}

	const resultWidth = len(NotChecked) // the longest Result

	var b strings.Builder
	for _, c := range r.Checks {
		lead := fmt.Sprintf("%-*s  %-*s  ", nameWidth, c.Name, resultWidth, c.Result)
		b.WriteString(output.Wrap(lead+c.Summary, width, len(lead)))
	}
	return b.String()
}

func (r *Report) namespaceTable(width int) string {
	var rows []output.Row
	for i := range r.Namespaces[:min(len(r.Namespaces), maxNamespaceRows)] {
		n := &r.Namespaces[i]
		rows = append(rows, output.Row{Cells: []string{n.Name, n.Mode, cmp.Or(n.Default, "-"), n.AllowedText(), n.InjectText(), output.JoinOrDash(n.Exemptions)}})
	}

	text := output.Table(width, []string{"NAMESPACE", "MODE", "DEFAULT", "ALLOWED", "INJECT", "EXEMPTIONS"}, rows)
	if more := len(r.Namespaces) - len(rows); more > 0 {
		text += fmt.Sprintf("and %d more; -o yaml lists all\n", more)
	}
	return text
}

// findingsByWorkload groups the findings about the same workload. Any other finding is its own group.
func (c *Check) findingsByWorkload() (groups [][]Finding) {
	index := map[audit.Object]int{}
	for _, f := range c.Findings {
		isAboutWorkload := f.Workload != audit.Object{}
		if at, known := index[f.Workload]; known && isAboutWorkload {
			groups[at] = append(groups[at], f)
			continue
		}
		index[f.Workload] = len(groups)
		groups = append(groups, []Finding{f})
	}
	return groups
}

// writeFindings prints one entry for each workload: the scan's conclusion if it has one, or else its worst
// finding. Of the workload's other findings, it prints only the reasons. Stopped workloads come first.
func (r *Report) writeFindings(b *strings.Builder, c *Check, isStopped func(Finding) bool, width int) {
	var stopped, others [][]Finding
	for _, group := range c.findingsByWorkload() {
		if slices.ContainsFunc(group, isStopped) {
			stopped = append(stopped, group)
		} else {
			others = append(others, group)
		}
	}

	// Each list has its own limit, so that neither hides the other. A user who tries out a setting, as with
	// --reserved-nodes=deny, needs to see all that it would affect.
	total := len(stopped) + len(others)
	if !r.assumesSettings {
		stopped, others = stopped[:min(len(stopped), maxStoppedWorkloads)], others[:min(len(others), maxFindingsPerCheck)]
	}
	groups := slices.Concat(stopped, others)

	// Only the workloads check prints conclusions, and not those that say that a workload runs.
	records := map[audit.Object]*audit.WorkloadRecord{}
	for _, record := range r.Records {
		if c.Name == workloadsCheck && record.Conclusion.Result != audit.ResultRuns {
			records[record.Object] = record
		}
	}

	for _, group := range groups {
		f := group[0] // Run has sorted the findings, worst first
		if record := records[f.Workload]; record != nil {
			points := conclusion.Points(record) // the conclusion, followed by the other findings
			b.WriteString(conclusion.Entry(string(f.Result)+": "+conclusion.Title(record), record.Observed.Pods, points[:1], width))
			writeOtherReasons(b, f.Workload, output.MapSlice(points[1:], func(c audit.Conclusion) string { return string(c.Reason) }), width)
			continue
		}

		// A finding may only repeat the summary of its check, such as "expires in 2d". That makes sense only beside
		// the name of the check.
		if f.Message == c.Summary {
			f.Problem = c.Name + ": " + f.Problem
		}
		b.WriteString(output.Wrap(fmt.Sprintf("%s: %s", f.Result, f.Problem), width, 2) + output.Fix(f.Fixes, "  ", width))
		writeOtherReasons(b, f.Workload, output.MapSlice(group[1:], func(f Finding) string { return f.Reason }), width)
	}
	if total > len(groups) {
		fmt.Fprintf(b, "and %d more about %s; -o yaml lists all\n", total-len(groups), c.Name)
	}
}

func writeOtherReasons(b *strings.Builder, w audit.Object, reasons []string, width int) {
	if len(reasons) > 0 {
		text := fmt.Sprintf("  also: %s; see affinityctl why -n %s %s/%s", output.JoinShort(slices.Compact(reasons)), w.Namespace, strings.ToLower(w.Kind), w.Name)
		b.WriteString(output.Wrap(text, width, 8))
	}
}

// answer is the headline, with the scope and the checks that did not run in full.
func (r *Report) answer() string {
	text := r.Headline()
	if r.assumesSettings {
		text += "; the settings in the flags were assumed"
	}
	if !r.coversAllNamespaces() {
		text += "; only namespace " + r.Namespace + " was read"
	}
	if incomplete := r.Incomplete(); len(incomplete) > 0 {
		text += "; not fully checked: " + strings.Join(incomplete, ", ")
	}
	return text + "."
}

// Headline counts the conclusions about workloads, and then the other problems and warnings. It has no full stop.
func (r *Report) Headline() string {
	others := r.countOtherFindings()
	workloads := output.MapSlice(r.Conclusions, func(w conclusion.Workload) audit.Conclusion { return w.Conclusion })
	counts := conclusion.Count(workloads)

	// After a count of workloads, the remaining findings are called "other" problems and warnings.
	adjective := ""
	parts := []string{}
	if counts != "" {
		adjective = "other "
		parts = append(parts, counts)
	}
	if others[Problem] > 0 {
		parts = append(parts, output.Plural(others[Problem], adjective+"problem"))
	}

	var text string
	switch r.Result {
	case Problem:
		text = "Problems found: " + strings.Join(parts, ", ")
	case Unknown:
		text = strings.Join(append([]string{"Some checks failed"}, parts...), ", and ")
	default:
		text = conclusion.Headline(workloads)
		if counts == "" && r.hasRecentDenials {
			text = "Pods were denied recently"
		}
	}
	if others[Warning] > 0 {
		text += ", " + output.Plural(others[Warning], adjective+"warning")
	}
	return text
}

// countOtherFindings counts the findings by result, except those about a workload whose conclusion the
// headline already counts.
func (r *Report) countOtherFindings() map[Result]int {
	isCounted := map[audit.Object]bool{}
	for _, w := range r.Conclusions {
		isCounted[w.Object] = w.Result != audit.ResultRuns
	}

	counts := map[Result]int{}
	for _, c := range r.Checks {
		for _, group := range c.findingsByWorkload() {
			isInHeadline := c.Name == workloadsCheck && isCounted[group[0].Workload]
			if !isInHeadline {
				counts[group[0].Result]++
			}
		}
	}
	return counts
}

// Incomplete returns the names of the checks that did not run in full.
func (r *Report) Incomplete() (names []string) {
	isIncomplete := func(result Result) bool { return result == NotChecked || result == Unknown }
	for _, c := range r.Checks {
		if isIncomplete(c.Result) || slices.ContainsFunc(c.Findings, func(f Finding) bool { return isIncomplete(f.Result) }) {
			names = append(names, c.Name)
		}
	}
	return names
}

// text returns a summary such as "5 Pods: 4 allowed, 1 denied".
func (p *Pods) text() string {
	verdicts := []struct {
		count int
		word  string
	}{{p.Allowed, "allowed"}, {p.Warned, "warned"}, {p.Denied, "denied"}, {p.Unknown, "unknown"}, {p.NotGoverned, "without a class"}}

	var parts []string
	for _, each := range verdicts {
		if each.count > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", each.count, each.word))
		}
	}

	total := output.Plural(p.Total, "Pod")
	if len(parts) == 0 {
		return total
	}
	return total + ": " + strings.Join(parts, ", ")
}
