package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// These limits keep the text on about one screen. JSON and YAML are complete.
const (
	maxNamespaceRows    = 10
	maxFindingsPerCheck = 5
)

// Text formats the answer, what needs attention, the checks and the namespaces.
func (r *Report) Text(width int) string {
	counts := map[Result]int{}
	var findings strings.Builder
	worstFirst := slices.SortedStableFunc(slices.Values(r.Checks), func(a, b Check) int { return rank(b.Result) - rank(a.Result) })
	for _, c := range worstFirst {
		c.writeFindings(&findings, width, r.assumesSettings)
		for _, group := range c.findingsByWorkload() {
			counts[group[0].Result]++
		}
	}

	sections := []string{output.Wrap(r.conclusion(counts), width, 2)}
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

	var b strings.Builder
	for _, c := range r.Checks {
		lead := fmt.Sprintf("%-*s  %-*s  ", nameWidth, c.Name, len(NotChecked), c.Result)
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
		if at, known := index[f.Workload]; known && f.Workload != (audit.Object{}) {
			groups[at] = append(groups[at], f)
			continue
		}
		index[f.Workload], groups = len(groups), append(groups, []Finding{f})
	}
	return groups
}

// writeFindings prints the worst finding of each workload, and only names its others.
func (c *Check) writeFindings(b *strings.Builder, width int, all bool) {
	groups := c.findingsByWorkload()
	for i, group := range groups {
		if i == maxFindingsPerCheck && !all {
			fmt.Fprintf(b, "and %d more about %s; -o yaml lists all\n", len(groups)-i, c.Name)
			break
		}
		f := group[0]
		if f.Message == c.Summary { // a summary relies on the name of its check
			f.Problem = c.Name + ": " + f.Problem
		}
		b.WriteString(output.Wrap(fmt.Sprintf("%s: %s", f.Result, f.Problem), width, 2) + output.Fix(f.Fixes, "  ", width))
		if w := f.Workload; len(group) > 1 {
			reasons := output.MapSlice(group[1:], func(f Finding) string { return f.Reason })
			b.WriteString(output.Wrap(fmt.Sprintf("  also: %s; see affinityctl why -n %s %s/%s", output.JoinShort(slices.Compact(reasons)), w.Namespace, strings.ToLower(w.Kind), w.Name), width, 8))
		}
	}
}

// conclusion counts the findings, and names the scope and the checks that did not run in full.
func (r *Report) conclusion(counts map[Result]int) string {
	text := "No problems found"
	switch {
	case counts[Problem] > 0:
		text = output.Plural(counts[Problem], "problem")
	case r.Result == Unknown:
		text = "Some checks failed"
	case r.UnexplainedPending > 0:
		text = output.Plural(r.UnexplainedPending, "workload") + " with Pending Pods"
	}
	if counts[Warning] > 0 {
		text += ", " + output.Plural(counts[Warning], "warning")
	}
	if r.assumesSettings {
		text += " with the settings in the flags"
	}
	if r.Namespace != "" {
		text += "; only namespace " + r.Namespace + " was read"
	}
	var incomplete []string
	for _, c := range r.Checks {
		isIncomplete := func(result Result) bool { return result == NotChecked || result == Unknown }
		if isIncomplete(c.Result) || slices.ContainsFunc(c.Findings, func(f Finding) bool { return isIncomplete(f.Result) }) {
			incomplete = append(incomplete, c.Name)
		}
	}
	if len(incomplete) > 0 {
		text += "; not fully checked: " + strings.Join(incomplete, ", ")
	}
	return text + "."
}

func (p *Pods) text() string {
	var parts []string
	for _, each := range []struct {
		count int
		word  string
	}{{p.Allowed, "allowed"}, {p.Warned, "warned"}, {p.Denied, "denied"}, {p.Unknown, "unknown"}, {p.NotGoverned, "not governed"}} {
		if each.count > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", each.count, each.word))
		}
	}
	return strings.TrimSuffix(output.Plural(p.Total, "Pod")+": "+strings.Join(parts, ", "), ": ")
}
