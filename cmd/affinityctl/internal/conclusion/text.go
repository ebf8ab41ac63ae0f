package conclusion

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Of returns the conclusion about each workload.
func Of(records []*scan.WorkloadRecord) []scan.Conclusion {
	return output.MapSlice(records, func(r *scan.WorkloadRecord) scan.Conclusion { return r.Conclusion })
}

// Points returns the statements that Entry prints about a workload: its conclusion, followed by its other findings.
func Points(record *scan.WorkloadRecord) []scan.Conclusion {
	points := []scan.Conclusion{record.Conclusion}
	for _, f := range record.Findings {
		point := f.Conclusion()
		isSame := func(c scan.Conclusion) bool { return c.Reason == point.Reason && c.Problem == point.Problem }
		if !slices.ContainsFunc(points, isSame) {
			points = append(points, point)
		}
	}
	return points
}

// Phrase describes a conclusion about one workload, such as "new Pods would be denied (ContractBroken)".
func Phrase(c scan.Conclusion) string { return phraseFor(c, "new Pods") }

// phraseFor is like Phrase, with other words for the affected Pods, such as "2 of 3 Pods".
func phraseFor(c scan.Conclusion, pods string) string {
	if c.Finished {
		return "it has finished, and creates no more Pods"
	}
	text := strings.Replace(rowOf(c).phrase, "{pods}", pods, 1)
	if c.Reason == "" || IsUnverified(c) {
		return text
	}
	return fmt.Sprintf("%s (%s)", text, c.Reason)
}

// byResult groups the conclusions by their CountPhrase, the worst first. It leaves out the workloads that run.
func byResult(all []scan.Conclusion) [][]scan.Conclusion {
	notable := slices.DeleteFunc(slices.Clone(all), func(c scan.Conclusion) bool { return c.Result == diagnose.ResultRuns })
	slices.SortStableFunc(notable, scan.Conclusion.Compare)
	return output.GroupBy(notable, CountPhrase)
}

func countSame(same []scan.Conclusion) string {
	return output.Plural(len(same), "workload") + " " + CountPhrase(same[0])
}

// Count says how many workloads have each result, the worst first, such as "1 workload would be denied, 2 workloads
// could not restart". It leaves out the workloads that run.
func Count(all []scan.Conclusion) string {
	return strings.Join(output.MapSlice(byResult(all), countSame), ", ")
}

// CountWorst is like Count for a first line. It names only the two worst results. It also returns the number of workloads
// that have another result, among those that the report lists.
func CountWorst(all, listed []scan.Conclusion) (text string, others int) {
	const maxResults = 2
	results := byResult(all)
	named := results[:min(len(results), maxResults)]

	for _, same := range byResult(listed) {
		isNamed := slices.ContainsFunc(named, func(group []scan.Conclusion) bool { return CountPhrase(group[0]) == CountPhrase(same[0]) })
		if !isNamed {
			others += len(same)
		}
	}
	return strings.Join(output.MapSlice(named, countSame), ", and "), others
}

// Summary is CountWorst with the clause about the other workloads.
func Summary(all []scan.Conclusion) string {
	text, others := CountWorst(all, all)
	return text + Others(0, others)
}

// Others returns the clause that ends a headline with what it does not name, such as "; 3 other findings follow". It
// returns "" if there is nothing.
func Others(problems, findings int) string {
	var parts []string
	if problems > 0 {
		parts = append(parts, output.Plural(problems, "other problem"))
	}
	if findings > 0 {
		parts = append(parts, output.Plural(findings, "other finding"))
	}

	switch problems + findings {
	case 0:
		return ""
	case 1:
		return "; " + parts[0] + " follows"
	}
	return "; " + strings.Join(parts, " and ") + " follow"
}

// Answer joins a headline and the caveats that limit it, and adds a full stop. If that is too long for one line, the
// caveats get the next one.
func Answer(headline string, caveats ...string) string {
	text := strings.Join(append([]string{headline}, caveats...), "; ") + "."
	if len(text) <= output.MaxLine || len(caveats) == 0 {
		return text
	}
	rest := strings.Join(caveats, "; ")
	return headline + ".\n" + strings.ToUpper(rest[:1]) + rest[1:] + "."
}

// VerdictCount is the number of Pods that have one verdict.
type VerdictCount struct {
	output.Label
	Pods int
}

// CountVerdicts returns the counts that are not 0, with the words that follow each.
func CountVerdicts(v scan.Verdicts) (counts []VerdictCount) {
	add := func(pods int, verdict review.Kind, words string) {
		if pods > 0 {
			counts = append(counts, VerdictCount{output.Label{Severity: VerdictLabel(verdict).Severity, Text: words}, pods})
		}
	}
	add(v.Allowed, review.Allowed, "allowed")
	add(v.Warned, review.Warned, "warned")
	add(v.Denied, review.Denied, "denied")
	add(v.Unknown, review.Unknown, "unknown")
	add(v.NotGoverned, review.NotGoverned, "without a class")
	return counts
}

// CountPods counts Pods by their verdicts, such as "5 Pods: 4 allowed, 1 denied".
func CountPods(total int, v scan.Verdicts) string {
	parts := output.MapSlice(CountVerdicts(v), func(c VerdictCount) string { return fmt.Sprintf("%d %s", c.Pods, c.Text) })
	return strings.TrimSuffix(output.Plural(total, "Pod")+": "+strings.Join(parts, ", "), ": ")
}

// UnreadHeadline replaces "No problems found" in a report that fails only because it lacks some input.
const UnreadHeadline = "Some input could not be read; no problems were found in the rest"

// Headline summarizes the conclusions in one sentence, without a full stop. "No problems found" does not mean
// that every workload is shown to run: a DaemonSet without any node also gives that headline.
func Headline(all []scan.Conclusion) string { return HeadlineWith(all, all, 0) }

// HeadlineSeverity returns the severity of a Headline. It is Blocking only if the Headline reports problems.
func HeadlineSeverity(all []scan.Conclusion) output.Severity {
	if Fails(all...) {
		return output.Blocking
	}
	return max(SeverityOf(all...), output.Uncertain)
}

// HeadlineWith is like Headline for a report that lists only some workloads, and has findings about other objects. It counts those only if some
// workload is not shown to run.
func HeadlineWith(all, listed []scan.Conclusion, findings int) string {
	counts, others := CountWorst(all, listed)
	isDeniedByPolicy := func(c scan.Conclusion) bool {
		return c.Result == diagnose.ResultDenied && c.Reason != diagnose.ReasonRejectedByAdmission
	}
	switch {
	case Fails(all...):
		return "Problems found: " + counts + Others(0, others+findings)
	case slices.ContainsFunc(all, isDeniedByPolicy): // it wants no Pods
		return "No Pod is denied now, but " + counts + Others(0, others+findings)
	case counts != "":
		return "No Pod seems to be blocked by a class, but " + counts + Others(0, others+findings)
	}
	return "No problems found"
}

// Entry formats the points about one workload, each with its cause and its best fix. pods is the number of Pods
// that the workload has.
func Entry(title string, pods int, points []scan.Conclusion, width int) string {
	var b strings.Builder
	printedFixes := map[string]bool{}
	prefix := title + ": "
	for _, c := range points {
		entry := describe(prefix, pods, c)
		fix := entry.FixText(width)
		if printedFixes[fix] {
			entry.Fixes = nil
		}
		printedFixes[fix] = true

		b.WriteString(formatEntry(&entry, width))
		prefix = "  also: "
	}
	return b.String()
}

// describe words one point about a workload that has a number of Pods.
func describe(prefix string, pods int, c scan.Conclusion) output.Entry {
	entry := output.Entry{Severity: SeverityOf(c), Heading: prefix + phraseFor(c, affectedPods(c.Pods, pods)), Fixes: c.Fixes}
	if c.Problem != "" {
		entry.Lines = []string{c.Problem}
	}
	return entry
}

func formatEntry(e *output.Entry, width int) string {
	return output.Wrap(e.Heading, width, 4) + formatLines(e.Lines, width) + e.FixText(width)
}

func formatLines(lines []string, width int) (text string) {
	for _, line := range lines {
		text += output.WrapClauses("  "+line, width, 4)
	}
	return text
}

// affectedPods names the Pods that a point is about. A point that affects no existing Pod is about future ones.
func affectedPods(count, total int) string {
	switch {
	case count == 0:
		return "new Pods"
	case count >= total:
		return output.Plural(count, "Pod")
	}
	return fmt.Sprintf("%d of %d Pods", count, total)
}

// Verdict returns a verdict as text reports and the web UI show it. NotGoverned would suggest that the namespace is not
// governed, although it usually is.
func Verdict(kind review.Kind) string {
	if kind == review.NotGoverned {
		return "no class"
	}
	return string(kind)
}

// VerdictLabel returns a verdict with its severity. Allowed is not Safe, because an admitted Pod may find no node.
func VerdictLabel(kind review.Kind) output.Label {
	label := output.Label{Severity: output.Uncertain, Text: Verdict(kind)}
	switch kind {
	case review.Denied:
		label.Severity = output.Blocking
	case review.Allowed, review.NotGoverned:
		label.Severity = output.Harmless
	}
	return label
}

// Label returns the Phrase of a conclusion with its severity.
func Label(c scan.Conclusion) output.Label {
	if c.Finished { // nothing shows that its Pods would run
		return output.Label{Severity: output.Harmless, Text: Phrase(c)}
	}
	return output.Label{Severity: SeverityOf(c), Text: Phrase(c)}
}

// CountPhrase returns the words that follow a number of workloads with a conclusion, such as "would be denied".
func CountPhrase(c scan.Conclusion) string { return rowOf(c).count }

// AffectedObjects returns a line that lists the objects that a problem affects apart from its subject, or "".
func AffectedObjects(p *scan.Problem, subject inventory.Object) string {
	others := slices.DeleteFunc(slices.Clone(p.Objects), func(o inventory.Object) bool { return o == subject })
	if len(others) == 0 {
		return ""
	}
	return output.ListLine("affects: ", output.MapSlice(others, func(o inventory.Object) string { return o.Kind + " " + o.Name }), advise.MaxNames)
}
