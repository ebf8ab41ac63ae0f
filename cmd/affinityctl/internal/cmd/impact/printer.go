package impact

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/regression"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// Text formats the report for a terminal: the headline, the nodes that the change opens, one entry for each cause
// of harm, and one line for the unharmed workloads.
func (r Report) Text(width int) string {
	start := output.Wrap(r.Headline(), width, 2)
	for _, why := range r.Rejected {
		start += output.Wrap("  "+why, width, 4)
	}
	for _, opening := range r.Openings {
		start += output.Wrap(sentence(opening.String()), width, 2)
	}

	var harmed, unharmed []*entry
	for _, affected := range regression.ByWorkload(r.ImpactReport) {
		if e := (&entry{affected}); e.getsWorse() {
			harmed = append(harmed, e)
		} else {
			unharmed = append(unharmed, e)
		}
	}

	sections := append([]string{start}, r.findingSections(audit.SeverityProblem, "Problem", width)...)
	for _, same := range output.GroupBy(harmed, (*entry).groupKey) {
		sections = append(sections, group(same).text(width))
	}
	sections = append(sections, r.findingSections(audit.SeverityWarning, "Warning", width)...)
	if unharmed != nil {
		sections = append(sections, output.Wrap(describeUnharmed(unharmed), width, 2))
	}

	end := output.Notes(slices.Concat(r.Notes, r.Caveats), width)
	if r.Namespace != "" {
		end += output.Wrap("Only namespace "+r.Namespace+" is reported.", width, 2)
	}
	if end != "" {
		sections = append(sections, end)
	}
	return strings.Join(sections, "\n")
}

// Headline gives the Verdict in one sentence.
func (r Report) Headline() string {
	verdict := r.Verdict()
	summary := cmp.Or(verdict.Summary, "it affects no workload")
	if verdict.Outcome == regression.Passes && len(r.Conclusions) > 0 {
		summary = "it affects " + output.Plural(len(r.Conclusions), "workload") + ", and nothing gets worse"
	}
	return string(verdict.Outcome) + ": " + summary + "."
}

// findingSections returns one section for each cause of the Findings that have a severity.
func (r Report) findingSections(severity audit.Severity, label string, width int) (sections []string) {
	type key struct {
		severity                        audit.Severity
		kind, reason, class, correction string
	}
	keyOf := func(f regression.Finding) key {
		if f.Reason == string(audit.VolumeOutsideClass) { // one section lists all unmounted claims
			return key{severity: f.Severity, reason: f.Reason}
		}
		return key{f.Severity, f.Object.Kind, f.Reason, cmp.Or(f.Class, conclusion.Name(f.Object)), f.Correction.Key()}
	}

	for _, same := range output.GroupBy(r.Findings, keyOf) {
		first := same[0]
		if first.Severity != severity {
			continue
		}

		text := output.Wrap(label+" after the change: "+first.Problem+" ("+first.Reason+")", width, 4)
		if others := output.MapSlice(same[1:], func(f regression.Finding) string { return conclusion.Name(f.Object) }); len(others) > 0 {
			text += output.Wrap("  The same holds for "+output.Some(others, maxNamed)+".", width, 4)
		}
		fixes := mergeFixes(same, func(f regression.Finding) (audit.Correction, []fix.Fix) { return f.Correction, f.Fixes })
		sections = append(sections, text+output.Fix(fixes, "  ", width))
	}
	return sections
}
