package adopt

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file prints the report of an adoption, which takes a namespace through the modes audit, warn and deny.
// The text has an answer in its first line, an entry for each cause in the way (entries.go), and the next step.

// maxExemptions limits the exemptions in the text, which differ only in their workload. JSON and YAML are complete.
const maxExemptions = 2

// Text formats the reports for a terminal, after a line that names the namespaces which need attention.
func (l List[R]) Text(width int) string {
	if reports, isAdoption := any(l.Items).([]*Report); isAdoption {
		return output.Wrap(l.answer(), width, 2) + listText(reports, width)
	}
	reports, _ := any(l.Items).([]*UndoReport)
	return undoReports(reports).text(width)
}

// listText formats the causes of all namespaces together, and then each next step below the namespaces that take it.
func listText(reports []*Report, width int) string {
	var entries []entry
	var notes []string
	for _, r := range reports {
		entries = append(entries, r.entries()...)
		for _, note := range r.Audit.Notes {
			if !slices.Contains(notes, note) {
				notes = append(notes, note)
			}
		}
	}

	var b strings.Builder
	b.WriteString(causesText(entries, width) + underivedText(reports, width) + alternatives(reports, width))
	for _, same := range output.GroupBy(reports, (*Report).nextStep) {
		b.WriteString("\n")
		for _, r := range same {
			b.WriteString(output.Wrap(r.answer(r.entries()), width, 2))
		}
		b.WriteString(output.WrapLines("  "+strings.ReplaceAll(same[0].nextStep(), "\n", "\n  ")+".", width))
	}

	end := output.Notes(notes, width)
	if !slices.ContainsFunc(reports, func(r *Report) bool { return r.changed }) {
		end += "Nothing was changed.\n"
	}
	if end != "" {
		b.WriteString("\n" + end)
	}
	return b.String()
}

// answer returns the first line, which names the namespaces that cannot go on.
func (l List[R]) answer() string {
	var failed []string
	var entries []entry
	for _, report := range l.Items {
		if report.failed() {
			failed = append(failed, report.namespace())
		}
		entries = append(entries, report.entries()...)
	}

	total := output.Plural(len(l.Items), "namespace")
	if len(failed) > 0 {
		return output.ListLine(fmt.Sprintf("%d of %s cannot go on: ", len(failed), total), failed, 5)
	}

	if problems := countProblems(entries); problems != "" {
		return "The " + total + " below can go on, but in deny mode " + problems + "."
	}

	if warnings := countCapacityWarnings(entries); warnings != "" {
		return "The " + total + " below can go on, but " + warnings + "."
	}
	return "Nothing blocks the " + total + " below."
}

func (r *Report) entries() []entry { return entriesOf(r.Audit) }

// Text formats the report for a terminal.
func (r *Report) Text(width int) string {
	entries := r.entries()
	const unchanged = "Nothing was changed."
	last := r.nextStep() + "."
	switch {
	case r.changed:
	case len(unchanged+" "+last) > output.MaxLine:
		last = unchanged + "\n" + last
	default:
		last = unchanged + " " + last
	}

	body := entriesText(entries, width) + underivedText([]*Report{r}, width) + alternatives([]*Report{r}, width)
	return output.Wrap(r.answer(entries), width, 2) + body + "\n" + output.Notes(r.Audit.Notes, width) + output.WrapLines(last, width)
}

// answer returns the first line: the mode of the namespace, its readiness, and the number of workloads in the way.
func (r *Report) answer(entries []entry) string {
	var clauses []string
	if r.isGoverned() {
		clauses = append(clauses, "in "+describeMode(r.Mode, r.Injecting))
	}
	switch {
	case r.advances():
		onlySetsInjectLabel := r.Next == ""
		clauses = append(clauses, "ready for "+describeMode(cmp.Or(r.Next, r.Mode), onlySetsInjectLabel || r.startsInjection()))
	case !r.failed(): // the adoption is finished
	case !r.isGoverned() && len(r.Audit.Classes) == 1:
		clauses = append(clauses, "not ready for class "+r.Audit.Classes[0])
	case !r.isGoverned():
		clauses = append(clauses, "not ready to be governed")
	case r.injectBlocked:
		clauses = append(clauses, "not ready for injection")
	case r.hasDenyLabel():
		clauses = append(clauses, "needs attention")
	default:
		clauses = append(clauses, "not ready for the next step")
	}
	text := "Namespace " + r.Audit.Namespace + " is " + strings.Join(clauses, ", and ")

	problems := countProblems(entries)
	warnings := countCapacityWarnings(entries)
	switch {
	case problems == "" && warnings != "" && !r.failed():
		return text + ", but " + warnings + "."
	case problems == "" && warnings != "":
		return text + ": " + warnings + "."
	case problems == "":
		return text + "."
	case r.failed():
		return text + ": " + problems + "."
	}
	return text + ", but in deny mode " + problems + "."
}

func describeMode(mode policy.Mode, injects bool) string {
	if injects {
		return "mode " + string(mode) + ", with injection"
	}
	return "mode " + string(mode)
}

// alternatives offers injection and exemptions for the Pods that deny mode would reject.
func alternatives(reports []*Report, width int) string {
	var exemptions []review.Fix
	mayInject := false
	for _, r := range reports {
		// r.Exempt lists the Pods that would need an exemption, not those that have one. While releases are still being
		// upgraded with their class, the denials may go away by themselves.
		if len(r.Exempt) == 0 || len(r.Awaited) > 0 {
			continue
		}

		injectionRequested := r.InjectNext || r.injectBlocked
		mayInject = mayInject || !r.Injecting && !injectionRequested
		for i := range r.Exempt {
			exemptions = append(exemptions, r.Exempt[i].Fixes...)
		}
	}

	var b strings.Builder
	if mayInject {
		b.WriteString("\n" + output.Wrap("With --inject, the server adds the class to Pods that lack it.", width, 2))
	}
	if len(exemptions) > 0 {
		b.WriteString("\n" + output.Wrap("Only for a workload that must stay outside its class:", width, 2))
	}
	for i := range min(len(exemptions), maxExemptions) {
		b.WriteString(output.Fix(exemptions[i:i+1], "  ", width))
	}
	if more := len(exemptions) - maxExemptions; more > 0 {
		fmt.Fprintf(&b, "  and %d more; -o yaml lists all\n", more)
	}
	return b.String()
}

// nextStep tells the user what to do next: apply the step, remove what blocks it, or finish the move.
func (r *Report) nextStep() string {
	labels := r.nextLabels()
	if len(labels) > 0 && !r.failed() {
		var pairs []string
		for _, key := range slices.Sorted(maps.Keys(labels)) {
			pairs = append(pairs, key+"="+*labels[key])
		}
		return "Add --apply to set " + strings.Join(pairs, " and ") + ", and to go on as far as is safe"
	}
	return cmp.Or(r.firstObstacle(), r.remainingWork())
}

// firstObstacle says what to fix before the next step, or returns "" if nothing blocks it. The
// problems that apply in every mode come first.
func (r *Report) firstObstacle() string {
	problems := r.Audit.Summary.Problems
	lost := r.releasesWithLostClass()
	switch {
	case len(r.BlockedBy) > 0:
		return output.ListLine("It was placed together with namespaces whose Pods cannot move yet. First fix those, or leave them out: ", r.BlockedBy, 5)

	// Recreated Pods might not run, whatever the mode. If a class has no nodes, the more specific advice for
	// that replaces the general one for Pending Pods.
	case problems[diagnose.ReasonVolumeOutsideClass] > 0:
		return "First move the volumes listed above, or name classes that contain them; their Pods would stay Pending in any mode"
	case problems[diagnose.ReasonPendingInClass] > 0 && !r.hasEmptyClass(), r.hasProblem(isRejectedForClass):
		return "First fix the problems listed above, which apply in any mode"
	case r.hasEmptyClass():
		return "First add nodes to the classes listed above, or name other classes. If their node pools scale from zero, add --allow-empty-class"
	case r.hasRiskyRestart():
		return "First make a restart of the workloads listed above safe, or go on anyway with --force"

	// The namespace cannot get its first enforce label. r.Ends lists the exemptions that would then stop applying.
	case len(r.Ends) > 0:
		return "Exemptions do not apply to the service accounts of a namespace with the enforce label.\n" +
			"First remove them from AffinityExemption " + output.Some(r.Ends, 5) + ", and check the effect with affinityctl impact -f FILE"
	case !r.isGoverned():
		return "First fix what is denied in every mode or could not be evaluated; affinityctl audit -n " + output.ShellWords(r.Audit.Namespace) + " --mode audit lists it"

	// Some releases do not have their class yet.
	case len(lost) > 0:
		return output.ListLine("First fix these releases, whose class is missing or not allowed: ", lost, 5)
	case len(r.Awaited) > 0:
		return output.ListLine("These releases are getting their class or being upgraded; run this again when they are ready: ", r.Awaited, 5)
	case r.awaitsOtherNamespace():
		return "A release in another namespace is changing the class of these Pods; run this again when it is ready"

	// Deny mode or injection would do harm.
	case r.blocked() || r.injectBlocked:
		return "First fix the problems listed above"
	case r.lacksOnlyDenyLabel() && r.mayBlockRecovery():
		return "Keep the namespace in its present mode: in deny mode, the admission server may be unable to recover from an outage.\n" +
			"If the server does not need the workloads listed above, go on with --force"
	}
	return ""
}

// remainingWork says what is left to do in a namespace that nothing blocks.
func (r *Report) remainingWork() string {
	summary := &r.Audit.Summary
	switch {
	case summary.Outside > 0:
		return output.Plural(summary.Outside, "Pod") + " listed above can run outside the class until recreated; restart the workloads to move them"
	case summary.Problems[diagnose.ReasonNotSpread] > 0:
		return "The Pods listed above are not spread as their class asks; restart the workloads to spread them"
	case len(summary.Problems) > 0:
		return "No Pod is rejected, but the problems listed above remain"
	default:
		return "Nothing is left to do"
	}
}
