package adopt

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// maxExemptions limits the exemptions in the text. JSON and YAML are complete.
const maxExemptions = 3

// Text formats the reports for a terminal, after a line that names the namespaces which need attention.
func (l List[R]) Text(width int) string {
	parts := []string{output.Wrap(l.answer(), width, 2)}
	for _, report := range l.Items {
		parts = append(parts, report.Text(width))
	}
	return strings.Join(parts, "\n")
}

// answer reports whether all namespaces can go on.
func (l List[R]) answer() string {
	total := output.Plural(len(l.Items), "namespace")
	if failed := l.failedNamespaces(); len(failed) > 0 {
		return fmt.Sprintf("%d of %s cannot go on: %s", len(failed), total, output.Some(failed, 5))
	}

	var entries []entry
	for _, report := range l.Items {
		entries = append(entries, report.entries()...)
	}
	if problems := countProblems(entries); problems != "" {
		return "The " + total + " below can go on, but in deny mode " + problems + "."
	}
	return "Nothing blocks the " + total + " below."
}

func (a *Report) entries() []entry { return entriesOf(a.Audit) }

// Text formats the report for a terminal.
func (a *Report) Text(width int) string {
	entries := a.entries()
	last := a.nextStep() + "."
	if !a.changed {
		last = "Nothing was changed. " + last
	}

	body := entriesText(entries, width) + underivedText(a.Audit, width) + a.alternatives(width)
	return output.Wrap(a.answer(entries), width, 2) + body + "\n" + output.Notes(a.Audit.Notes, width) + output.Wrap(last, width, 2)
}

// answer reports whether the namespace can go on, and how many workloads are in the way.
func (a *Report) answer(entries []entry) string {
	var clauses []string
	if a.Mode != "" {
		clauses = append(clauses, "in "+describeMode(a.Mode, a.Injecting))
	}
	switch {
	case a.advances():
		clauses = append(clauses, "ready for "+describeMode(cmp.Or(a.Next, a.Mode), a.InjectNext))
	case !a.failed():
	case a.Mode == "" && len(a.Audit.Classes) == 1:
		clauses = append(clauses, "not ready for class "+a.Audit.Classes[0])
	case a.Mode == "":
		clauses = append(clauses, "not ready to be governed")
	case a.injectBlocked:
		clauses = append(clauses, "not ready for injection")
	case a.Mode == policy.Deny && !a.unlabelled:
		clauses = append(clauses, "needs attention")
	default:
		clauses = append(clauses, "not ready for the next step")
	}
	text := "Namespace " + a.Audit.Namespace + " is " + strings.Join(clauses, ", and ")

	problems := countProblems(entries)
	switch {
	case problems == "":
		return text + "."
	case a.failed():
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
func (a *Report) alternatives(width int) string {
	if len(a.Awaited) > 0 || len(a.Exempt) == 0 {
		return ""
	}
	var b strings.Builder
	if !a.Injecting && !a.InjectNext && !a.injectBlocked {
		b.WriteString("\n" + output.Wrap("With --inject, the server adds the class to Pods that lack it.", width, 2))
	}
	var exemptions []review.Fix
	for i := range a.Exempt {
		exemptions = append(exemptions, a.Exempt[i].Fixes...)
	}
	if len(exemptions) > 0 {
		b.WriteString("\n" + output.Wrap("Only for a workload that must stay outside its class:", width, 2))
	}
	for i := range min(len(exemptions), maxExemptions) {
		b.WriteString(output.Fix(exemptions[i:], "  ", width))
	}
	if more := len(exemptions) - maxExemptions; more > 0 {
		fmt.Fprintf(&b, "  and %d more; -o yaml lists all\n", more)
	}
	return b.String()
}

// nextStep tells the user what to do next.
func (a *Report) nextStep() string {
	labels, summary := a.nextLabels(), &a.Audit.Summary
	switch lost := a.releasesWithLostClass(); {
	case len(labels) > 0 && !a.failed():
		var pairs []string
		for _, key := range slices.Sorted(maps.Keys(labels)) {
			pairs = append(pairs, key+"="+*labels[key])
		}
		return "Add --apply to set " + strings.Join(pairs, " and ") + ", and to go on as far as is safe"
	case len(a.BlockedBy) > 0:
		return "It was placed together with namespaces whose Pods cannot move yet. First fix those, or leave them out: " + output.Some(a.BlockedBy, 5)
	case summary.Problems[audit.VolumeOutsideClass] > 0:
		return "First move the volumes listed above, or name classes that contain them; their Pods would stay Pending in any mode"
	case summary.Problems[audit.PendingInClass] > 0 && !a.hasEmptyClass(), summary.Problems[audit.RejectedByAdmission] > 0:
		return "First fix the problems listed above, which apply in any mode"
	case a.hasEmptyClass():
		return "First add nodes to the classes listed above, or name other classes; restarted Pods would stay Pending in any mode. If their node pools scale from zero, add --allow-empty-class"
	case a.hasRiskyRestart():
		return "First make a restart of the workloads listed above safe, or go on anyway with --force"
	case len(a.Ends) > 0:
		return "Exemptions do not apply to the service accounts of a namespace with the enforce label. First remove them from AffinityExemption " + output.Some(a.Ends, 5) + ", and check the effect with affinityctl impact -f FILE"
	case a.Mode == "":
		return "First fix what is denied in every mode or could not be evaluated; affinityctl audit -n " + a.Audit.Namespace + " --mode audit lists it"
	case len(lost) > 0:
		return "First fix these releases, whose class is missing or not allowed: " + output.Some(lost, 5)
	case len(a.Awaited) > 0:
		return "These releases are getting their class or being upgraded; run this again when they are ready: " + output.Some(a.Awaited, 5)
	case a.awaitsOtherNamespace():
		return "A release in another namespace is changing the class of these Pods; run this again when it is ready"
	case a.blocked() || a.injectBlocked:
		return "First fix the problems listed above"
	case a.precedesFence() && a.mayBlockRecovery():
		return "Keep the namespace in its present mode: in deny mode, the admission server may be unable to recover from an outage. If the server does not need the workloads listed above, go on with --force"
	case summary.Outside > 0:
		return output.Plural(summary.Outside, "Pod") + " listed above can run outside the class until recreated; restart the workloads to move them"
	case summary.Problems[audit.NotSpread] > 0:
		return "The Pods listed above are not spread as their class asks; restart the workloads to spread them"
	case len(summary.Problems) > 0:
		return "No Pod is rejected, but the problems listed above remain"
	default:
		return "Nothing is left to do"
	}
}
