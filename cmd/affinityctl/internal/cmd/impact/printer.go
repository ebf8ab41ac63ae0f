package impact

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/policycheck"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/regression"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// Text formats the report for a terminal: the answer, the nodes that the change opens, the Findings, one entry for
// each group of harmed workloads, and one line for the unharmed workloads.
func (r Report) Text(width int) string {
	entries := regression.ByWorkload(r.ImpactReport)
	start := output.Wrap(r.answer(entries), width, 2)
	for _, why := range r.Rejected {
		start += output.Wrap("  "+why, width, 4)
	}
	for _, opening := range r.Openings {
		start += output.Wrap(sentence(opening.String()), width, 2)
	}

	var harmed, unharmed []*entry
	for _, affected := range entries {
		if e := (&entry{affected}); e.getsWorse() {
			harmed = append(harmed, e)
		} else {
			unharmed = append(unharmed, e)
		}
	}

	// If a workload fails, a warning that its class is empty or missing would only repeat the cause.
	hasFailure := r.fails() && slices.ContainsFunc(harmed, func(e *entry) bool { return conclusion.Fails(e.Conclusion) })
	sections := []string{start}
	for _, f := range r.Findings {
		if !hasFailure || f.Reason == policycheck.ReasonNodesUntainted {
			sections = append(sections, findingText(f, width))
		}
	}
	for _, g := range groupBy(harmed, (*entry).groupKey) {
		sections = append(sections, g.text(width))
	}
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

// answer says in one sentence whether the change is safe.
func (r Report) answer(entries []*regression.Affected) string {
	if len(r.Rejected) > 0 {
		return "The API server would reject this change:"
	}

	var selected, accepted []audit.Conclusion
	for _, e := range entries {
		if !e.ByPolicy { // nothing gets worse
			continue
		}

		all := e.Regressions()
		at := slices.IndexFunc(all, func(c audit.Conclusion) bool { return r.failOn.Selects(c) })
		if at >= 0 {
			selected = append(selected, all[at])
		}
		if at != 0 {
			accepted = append(accepted, e.Conclusion)
		}
		if warning, exists := e.CapacityWarning(); exists && warning.Result != e.Result && (at < 0 || all[at].Result != warning.Result) {
			accepted = append(accepted, warning)
		}
	}

	isIncomplete := len(r.Notes) > 0 // the notes list what could not be read
	headline := conclusion.ChangeHeadline(selected, accepted, isIncomplete)
	switch {
	case slices.ContainsFunc(r.Findings, breaksReservation):
		const also = "; also, "
		return strings.TrimSuffix("The change is not safe: it breaks a reservation"+also+conclusion.Count(slices.Concat(selected, accepted)), also) + "."
	case len(selected)+len(accepted) > 0 || isIncomplete:
		return headline + "."
	case len(r.Findings) > 0:
		return "The change stops no workload, but affinityctl status would fail after it."
	case len(entries) > 0:
		return fmt.Sprintf("%s: it affects %s, and nothing gets worse.", headline, output.Plural(len(entries), "workload"))
	}
	return headline + ": it affects no workload."
}

func breaksReservation(f regression.Finding) bool { return f.Severity == audit.SeverityProblem }

func findingText(f regression.Finding, width int) string {
	label := "Warning"
	if breaksReservation(f) {
		label = "Problem"
	}
	return output.Wrap(label+" after the change: "+f.Problem+" ("+f.Reason+")", width, 4) + output.Fix(f.Fixes, "  ", width)
}
