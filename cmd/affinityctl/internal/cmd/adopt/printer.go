package adopt

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	auditcmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/audit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/impact"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// maxExemptions limits the exemptions in the text. JSON and YAML are complete.
const maxExemptions = 3

// Text formats the reports for a terminal, after a line that names the namespaces which need attention.
func (l List[R]) Text(width int) string {
	total := output.Plural(len(l.Items), "namespace")
	summary := "Nothing blocks the " + total + " below."
	if failed := l.failedNamespaces(); len(failed) > 0 {
		summary = fmt.Sprintf("%d of %s cannot go on: %s", len(failed), total, output.Some(failed, 5))
	}
	parts := []string{output.Wrap(summary, width, 2)}
	for _, report := range l.Items {
		parts = append(parts, report.Text(width))
	}
	return strings.Join(parts, "\n")
}

// Text formats the report for a terminal.
func (a *Report) Text(width int) string {
	var b strings.Builder
	b.WriteString(auditcmd.Report{Report: a.Audit}.Details(width))
	now := "not governed"
	if a.Mode != "" {
		now = "in mode " + string(a.Mode)
	}
	if a.Injecting {
		now += ", with injection"
	}
	b.WriteString(output.Wrap(fmt.Sprintf("Namespace %s is %s. %s", a.Audit.Namespace, now, a.nextStep()), width, 2))
	if len(a.Awaited) == 0 && len(a.Exempt) > 0 {
		if !a.Injecting && !a.InjectNext && !a.injectBlocked {
			b.WriteString(output.Wrap("With --inject, the server adds the class to Pods that lack it.", width, 2))
		}
		var exemptions []review.Fix
		for i := range a.Exempt {
			exemptions = append(exemptions, a.Exempt[i].Fixes...)
		}
		if len(exemptions) > 0 {
			b.WriteString(output.Wrap("Only for a workload that must stay outside its class:", width, 2))
		}
		for i := range min(len(exemptions), maxExemptions) {
			b.WriteString(output.Fix(exemptions[i:], "  ", width))
		}
		if more := len(exemptions) - maxExemptions; more > 0 {
			fmt.Fprintf(&b, "  and %d more; -o yaml lists all\n", more)
		}
	}
	return b.String()
}

// nextStep tells the user what to do next.
func (a *Report) nextStep() string {
	labels, summary := a.nextLabels(), &a.Audit.Summary
	switch lost := a.releasesWithLostClass(); {
	case len(labels) > 0:
		var pairs []string
		for _, key := range slices.Sorted(maps.Keys(labels)) {
			pairs = append(pairs, key+"="+*labels[key])
		}
		return fmt.Sprintf("Next: kubectl label namespace %s %s --overwrite, or this command with --apply", a.Audit.Namespace, strings.Join(pairs, " "))
	case len(a.BlockedBy) > 0:
		return "It was placed together with namespaces whose Pods cannot move yet. First fix those, or leave them out: " + output.Some(a.BlockedBy, 5)
	case summary.Problems[audit.VolumeOutsideClass] > 0:
		return "First move the volumes listed above, or name classes that contain them; their Pods would stay Pending in any mode"
	case summary.Problems[audit.PendingInClass] > 0 && !a.hasEmptyClass():
		return "First fix the problems listed above; their Pods would stay Pending in any mode"
	case a.hasEmptyClass():
		return "First add nodes to the classes listed above, or name other classes; restarted Pods would stay Pending in any mode. If their node pools scale from zero, add --allow-empty-class"
	case a.hasRiskyRestart():
		return "A restart of the workloads listed above is not known to be safe. Fix that first, or go on anyway with --force"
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
		return "Keep it there: in deny mode, the admission server may be unable to recover from an outage. If the server does not need the workloads listed above, go on with --force"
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

// Text formats the report for a terminal.
func (r *UndoReport) Text(width int) string {
	switch {
	case r.Blocking != nil && r.Stranded != nil:
		return (&UndoReport{Namespace: r.Namespace, Blocking: r.Blocking}).Text(width) + "\n" + (&UndoReport{Namespace: r.Namespace, Stranded: r.Stranded}).Text(width)
	case r.Blocking != nil:
		return auditcmd.Report{Report: r.Blocking}.Details(width) + output.Wrap(fmt.Sprintf(
			"Injection stays on in namespace %s: without it, deny mode would reject the Pods listed above. Fix them, or switch to warn mode first.", r.Namespace), width, 2)
	case r.Stranded != nil && !slices.ContainsFunc(r.Stranded.Changes, isNewlyPending):
		return impact.Report{ImpactReport: r.Stranded}.Text(width) + output.Wrap(fmt.Sprintf(
			"Nothing was undone in namespace %s: a restart of the workloads listed above is not known to be safe. Fix that first, or go on anyway with --force.", r.Namespace), width, 2)
	case r.Stranded != nil:
		return impact.Report{ImpactReport: r.Stranded}.Text(width) + output.Wrap(fmt.Sprintf(
			"Nothing was undone in namespace %s: the Pods listed above would stay Pending once recreated. First add what they need from their class, such as a toleration, to their templates.", r.Namespace), width, 2)
	case r.injectionOnly && !r.StopsInjection:
		return output.Wrap(fmt.Sprintf("Injection is not on in namespace %s. Nothing to undo.", r.Namespace), width, 2)
	case !r.RemovesLabel && !r.StopsInjection && len(r.Releases)+len(r.Annotations)+len(r.Remaining) == 0:
		return output.Wrap(fmt.Sprintf("Namespace %s has no %s label and no derived fields. Nothing to undo.", r.Namespace, policy.EnforceLabel), width, 2)
	}
	var b strings.Builder
	verb, upgrades := "Would remove", 0
	if r.Applied {
		verb = "Removed"
	}
	if r.RemovesLabel {
		b.WriteString(output.Wrap(fmt.Sprintf("%s from Namespace %s: label %s", verb, r.Namespace, policy.EnforceLabel), width, 2))
	}
	if r.StopsInjection {
		b.WriteString(output.Wrap(fmt.Sprintf("%s from Namespace %s: injection (label %s). Running Pods keep their injected constraints until they are recreated.", verb, r.Namespace, policy.InjectLabel), width, 2))
	}
	for _, key := range slices.Sorted(maps.Keys(r.Annotations)) {
		b.WriteString(output.Wrap(fmt.Sprintf("%s from Namespace %s: annotation %s=%s", verb, r.Namespace, key, r.Annotations[key]), width, 2))
	}
	for _, release := range r.Releases {
		b.WriteString(output.Wrap(fmt.Sprintf("%s from HelmRelease %s/%s: %s", verb, r.Namespace, release.Name, strings.Join(release.Fields, ", ")), width, 2))
		if release.Upgrades {
			upgrades++
		}
	}
	if upgrades > 0 {
		b.WriteString(output.Wrap(fmt.Sprintf("Flux will upgrade %d release(s), which may restart their Pods.", upgrades), width, 2))
	}
	if len(r.Remaining) > 0 {
		b.WriteString(output.Wrap("These workloads still have a class, which no longer applies. Change their manifests too:", width, 2))
	}
	for i := range r.Remaining {
		b.WriteString(output.Fix(r.Remaining[i:], "  ", width))
	}
	if !r.Applied {
		b.WriteString(output.Wrap("Nothing was changed. Add --apply to make these changes.", width, 2))
	}
	return b.String()
}

func isNewlyPending(c audit.ImpactChange) bool {
	return c.After.Pending != "" && c.Before.Pending == ""
}
