package impact

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change/regression"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan/correction"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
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

	harmed, unharmed := r.entries()
	sections := append([]string{start}, r.findingSections(diagnose.Problem, "Problem", width)...)
	for _, same := range output.GroupBy(harmed, (*entry).groupKey) {
		sections = append(sections, group(same).text(width))
	}
	sections = append(sections, r.findingSections(diagnose.Warning, "Warning", width)...)
	if unharmed != nil {
		text := describeUnharmed(unharmed)
		if r.Verdict().Outcome != regression.Passes { // otherwise the headline says so
			text = "Nothing gets worse for " + output.Plural(len(unharmed), "workload") + ". " + text
		}
		sections = append(sections, output.Wrap(text, width, 2))
	}

	end := output.Notes(slices.Concat(r.Notes, r.Caveats), width)
	for _, f := range r.NoteFixes {
		end += output.Fix([]fix.Fix{f}, "", width)
	}
	if r.Namespace != "" {
		end += output.Wrap("Only namespace "+r.Namespace+" is reported.", width, 2)
	}
	if end != "" {
		sections = append(sections, end)
	}
	return strings.Join(sections, "\n")
}

// entries returns the affected workloads, the worst first.
func (r Report) entries() (harmed, unharmed []*entry) {
	for _, affected := range regression.ByWorkload(r.ImpactReport) {
		if e := (&entry{affected, slices.Contains(r.Rollouts, affected.Object)}); e.getsWorse() {
			harmed = append(harmed, e)
		} else {
			unharmed = append(unharmed, e)
		}
	}
	return harmed, unharmed
}

// Headline gives the Verdict in one sentence.
func (r Report) Headline() string {
	verdict := r.Verdict()
	summary := cmp.Or(verdict.Summary, "it affects no existing workload")
	if verdict.Outcome == regression.Passes && len(r.Conclusions) > 0 {
		summary = "it affects " + output.Plural(len(r.Conclusions), "workload") + ", and nothing gets worse"
	}
	return string(verdict.Outcome) + ": " + summary + "."
}

// FindingGroup stands for the Findings that have the same cause.
type FindingGroup struct {
	regression.Finding        // the first, with fixes that cover all
	Others             string // names the other objects, if any
}

// FindingGroups returns one entry for each cause of the Findings.
func (r Report) FindingGroups() []FindingGroup { return r.findingGroups(fixesAlike) }

func (r Report) findingGroups(ifDifferent string) (groups []FindingGroup) {
	for _, same := range output.GroupBy(r.Findings, regression.Finding.GroupKey) {
		others := output.MapSlice(same[1:], func(f regression.Finding) string { return conclusion.Name(f.Object) })
		g := FindingGroup{same[0], strings.TrimPrefix(output.ListLine(conclusion.SameHolds, others, maxNamed), conclusion.SameHolds)}
		g.Fixes = mergeFixes(same, func(f regression.Finding) (correction.Correction, []fix.Fix) { return f.Correction, f.Fixes }, ifDifferent)
		groups = append(groups, g)
	}
	return groups
}

// findingSections returns one section for each of the FindingGroups that have a severity.
func (r Report) findingSections(severity diagnose.Severity, label string, width int) (sections []string) {
	for _, g := range r.findingGroups(seeYAML) {
		if g.Severity != severity {
			continue
		}

		text := output.Wrap(label+" after the change: "+g.Problem+" ("+g.Reason+")", width, 4)
		if g.Others != "" {
			text += output.Wrap(conclusion.SameHolds+g.Others+".", width, 4)
		}
		sections = append(sections, text+output.Fix(g.Fixes, "  ", width))
	}
	return sections
}
