package impact

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change/regression"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/correction"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// wording is all that the report says, in the parts that a terminal lays out differently.
type wording struct {
	rejections, openings []output.Entry
	harms                []output.Entry // one for each cause
	unharmedCount        []output.Entry // empty if the headline has that count
	unharmed             []output.Entry
	notes                []string
	closing              []output.Entry
}

// wording words the report.
func (r Report) wording() wording {
	w := wording{notes: slices.Concat(r.Notes, r.Caveats)}
	for _, why := range r.Rejected {
		w.rejections = append(w.rejections, output.Entry{Severity: output.Blocking, Heading: why})
	}
	for _, opening := range r.Openings {
		w.openings = append(w.openings, output.Entry{Severity: output.Uncertain, Heading: sentence(opening.String())})
	}

	harmed, unharmed := r.entries()
	w.harms = slices.Concat(
		r.describeFindings(diagnose.Problem, "Problem"),
		output.MapSlice(output.GroupBy(harmed, (*entry).groupKey), func(same []*entry) output.Entry { return group(same).describe() }),
		r.describeFindings(diagnose.Warning, "Warning"),
	)
	if len(unharmed) > 0 && r.Verdict().Outcome != regression.Passes { // the report is about the work
		w.unharmedCount = []output.Entry{{Severity: output.Harmless, Heading: "Nothing gets worse for " + output.Plural(len(unharmed), "workload") + "."}}
		unharmed = slices.DeleteFunc(unharmed, func(e *entry) bool { return !e.Worst.GainsPlatform })
	}
	w.unharmed = describeUnharmed(unharmed)

	for _, f := range r.NoteFixes {
		w.closing = append(w.closing, output.Entry{Severity: output.Harmless, Fixes: []fix.Fix{f}})
	}
	if r.Namespace != "" {
		w.closing = append(w.closing, output.Entry{Severity: output.Harmless, Heading: "Only namespace " + r.Namespace + " is reported."})
	}
	return w
}

// Answer returns the wording of the report for the web UI.
func (r Report) Answer() output.Answer {
	w := r.wording()
	return output.Answer{
		Headline: r.headline(),
		Entries:  slices.Concat(w.rejections, w.openings, w.harms, w.unharmedCount, w.unharmed),
		Notes:    output.NewNotes(w.notes),
		Closing:  w.closing,
	}
}

// Text formats the report for a terminal: the headline, the nodes that the change opens, one entry for each cause
// of harm, and one line for the unharmed workloads.
func (r Report) Text(width int) string {
	w := r.wording()
	start := output.Wrap(r.headline().Text, width, 2)
	for _, e := range w.rejections {
		start += output.Wrap("  "+e.Heading, width, 4)
	}
	for _, e := range w.openings {
		start += output.WrapClauses(e.Heading, width, 2)
	}

	sections := []string{start}
	for _, e := range w.harms {
		text := output.Wrap(e.Heading, width, 4)
		for _, line := range e.Lines {
			text += output.WrapClauses("  "+line, width, 4)
		}
		sections = append(sections, text+e.FixText(width))
	}
	if len(w.unharmedCount)+len(w.unharmed) > 0 {
		sections = append(sections, output.Wrap(w.unharmedParagraph(), width, 2))
	}

	end := output.Notes(w.notes, width)
	for _, e := range w.closing {
		if e.Heading != "" {
			end += output.Wrap(e.Heading, width, 2)
		}
		end += output.Fix(e.Fixes, "", width)
	}
	if end != "" {
		sections = append(sections, end)
	}
	return strings.Join(sections, "\n")
}

// unharmedParagraph joins the most common effects on the unharmed workloads, and every effect that has a new note.
func (w *wording) unharmedParagraph() string {
	sentences := output.MapSlice(w.unharmedCount, func(e output.Entry) string { return e.Heading })
	isTruncated := false
	for i, e := range w.unharmed {
		newNotes := slices.DeleteFunc(slices.Clone(e.Lines), func(note string) bool { return slices.Contains(sentences, note) })
		if i >= maxExamples && len(newNotes) == 0 {
			isTruncated = true
			continue
		}
		sentences = append(append(sentences, e.Heading), newNotes...)
	}

	if isTruncated {
		sentences = append(sentences, "For the rest, use -o yaml.")
	}
	return strings.Join(sentences, " ")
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

// headline gives the Verdict in one sentence.
func (r Report) headline() output.Label {
	verdict := r.Verdict()
	summary := cmp.Or(verdict.Summary, "it affects no existing workload")
	if verdict.Outcome == regression.Passes && len(r.Conclusions) > 0 {
		summary = "it affects " + output.Plural(len(r.Conclusions), "workload") + ", and nothing gets worse"
	}

	headline := output.Label{Severity: output.Uncertain, Text: string(verdict.Outcome) + ": " + summary + "."}
	switch {
	case verdict.Failed():
		headline.Severity = output.Blocking
	case verdict.Outcome == regression.Passes:
		headline.Severity = output.Safe
	}
	return headline
}

// describeFindings returns one entry for each cause of the Findings that have a severity.
func (r Report) describeFindings(severity diagnose.Severity, label string) (entries []output.Entry) {
	for _, same := range output.GroupBy(r.Findings, regression.Finding.GroupKey) {
		first := same[0]
		if first.Severity != severity || first.IsPurpose {
			continue
		}

		described := output.Entry{
			Severity: conclusion.SeverityOf(scan.Conclusion{Severity: severity}),
			Heading:  label + " after the change: " + first.Problem + " (" + first.Reason + ")",
			Members: withSharedCorrection(same, func(f regression.Finding) (correction.Correction, output.Member) {
				return f.Correction, conclusion.MemberOf(f.Object, f.Fixes)
			}),
		}
		objects := output.MapSlice(same, func(f regression.Finding) inventory.Object { return f.Object })
		if others := objects[1:]; len(others) > 0 {
			described.Lines = []string{strings.TrimSpace(conclusion.SameHolds) + " " + conclusion.NameAll(others) + "."}
		}
		if len(objects) > 1+output.MaxNamed {
			described.Objects = output.MapSlice(objects, conclusion.Name)
		}
		entries = append(entries, described)
	}
	return entries
}
