package conclusion

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Of returns the conclusion about each workload.
func Of(records []*audit.WorkloadRecord) []audit.Conclusion {
	return output.MapSlice(records, func(r *audit.WorkloadRecord) audit.Conclusion { return r.Conclusion })
}

// Points returns the statements that Entry prints about a workload: its conclusion, followed by its other findings.
func Points(record *audit.WorkloadRecord) []audit.Conclusion {
	points := []audit.Conclusion{record.Conclusion}
	for _, f := range record.Findings {
		point := f.Conclusion()
		isSame := func(c audit.Conclusion) bool { return c.Reason == point.Reason && c.Problem == point.Problem }
		if !slices.ContainsFunc(points, isSame) {
			points = append(points, point)
		}
	}
	return points
}

// Phrase describes a conclusion about one workload, such as "new Pods would be denied (ContractBroken)".
func Phrase(c audit.Conclusion) string { return phraseFor(c, "new Pods") }

// phraseFor is like Phrase, with other words for the affected Pods, such as "2 of 3 Pods".
func phraseFor(c audit.Conclusion, pods string) string {
	text := strings.Replace(rowOf(c).phrase, "{pods}", pods, 1)
	if c.Reason == "" || IsUnverified(c) {
		return text
	}
	return fmt.Sprintf("%s (%s)", text, c.Reason)
}

// Count says how many workloads have each result, the worst first, such as "1 workload would be denied, 2 workloads
// could not restart". It leaves out the workloads that run, and shortens a long list so that it fits in a first line.
func Count(all []audit.Conclusion) string {
	notable := slices.DeleteFunc(slices.Clone(all), func(c audit.Conclusion) bool { return c.Result == audit.ResultRuns })
	slices.SortStableFunc(notable, audit.Conclusion.Compare)
	results := output.GroupBy(notable, CountPhrase)

	const maxResults = 3
	var parts []string
	for i, same := range results {
		switch {
		case i == maxResults:
			return fmt.Sprintf("%s and %d more", strings.Join(parts, ", "), len(slices.Concat(results[i:]...)))
		case i > 0 && len(results) >= maxResults:
			parts = append(parts, fmt.Sprintf("%d %s", len(same), CountPhrase(same[0])))
		default:
			parts = append(parts, output.Plural(len(same), "workload")+" "+CountPhrase(same[0]))
		}
	}
	return strings.Join(parts, ", ")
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

// CountPods counts Pods by their verdicts, such as "5 Pods: 4 allowed, 1 denied".
func CountPods(total int, v audit.Verdicts) string {
	verdicts := []struct {
		count int
		word  string
	}{{v.Allowed, "allowed"}, {v.Warned, "warned"}, {v.Denied, "denied"}, {v.Unknown, "unknown"}, {v.NotGoverned, "without a class"}}

	var parts []string
	for _, each := range verdicts {
		if each.count > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", each.count, each.word))
		}
	}
	return strings.TrimSuffix(output.Plural(total, "Pod")+": "+strings.Join(parts, ", "), ": ")
}

// UnreadHeadline replaces "No problems found" in a report that fails only because it lacks some input.
const UnreadHeadline = "Some input could not be read; no problems were found in the rest"

// Headline summarizes the conclusions in one sentence, without a full stop. It says "No problems found" only if
// every workload is shown to run.
func Headline(all []audit.Conclusion) string {
	counts := Count(all)
	switch {
	case Fails(all...):
		return "Problems found: " + counts
	case counts != "":
		return "The policy is not known to block any Pod now, but " + counts
	}
	return "No problems found"
}

// Entry formats the points about one workload, each with its cause and its best fix. pods is the number of Pods
// that the workload has.
func Entry(title string, pods int, points []audit.Conclusion, width int) string {
	var b strings.Builder
	printedFixes := map[string]bool{}
	prefix := title + ": "
	for _, c := range points {
		b.WriteString(output.Wrap(prefix+phraseFor(c, affectedPods(c.Pods, pods)), width, 4))
		if c.Problem != "" {
			b.WriteString(output.WrapClauses("  "+c.Problem, width, 4))
		}

		fix := output.Fix(c.Fixes, "  ", width)
		if !printedFixes[fix] {
			b.WriteString(fix)
			printedFixes[fix] = true
		}
		prefix = "  also: "
	}
	return b.String()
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

// CountPhrase returns the words that follow a number of workloads with a conclusion, such as "would be denied".
func CountPhrase(c audit.Conclusion) string { return rowOf(c).count }
