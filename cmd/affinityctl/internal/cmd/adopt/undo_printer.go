package adopt

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/regression"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// This file prints the result of "affinityctl adopt --undo". Three fields of an UndoReport can refuse the change.
// Stranded has the Pods that would be denied or stay Pending afterwards, and LosesPods the DaemonSets that would lose
// running Pods. Blocking is set only with --inject, and is the audit that shows what deny mode would reject without injection.

// Text formats the report for a terminal.
func (r *UndoReport) Text(width int) string {
	text := r.itemText(width)
	if r.GovernedByChart && !r.failed() {
		text += "\n" + output.Wrap("Nothing was changed. --apply cannot work yet, because "+r.chartAdvice()+".", width, 4)
	}
	return text
}

// listChartAdvice ends a List in which nothing fails and the chart governs a namespace.
const listChartAdvice = "Nothing was changed. --apply works only after you have uninstalled the chart, " +
	"or added the namespaces that platformNamespaces governs to the chart value excludedNamespaces."

// itemText is Text without the advice about the chart, which a List prints only once.
func (r *UndoReport) itemText(width int) string {
	changesLabels := r.RemovesLabel || r.StopsInjection
	switch {
	case r.failed():
		return r.refusalText(width)
	case r.injectionOnly && !r.StopsInjection:
		return output.Wrap(fmt.Sprintf("Injection is not on in namespace %s. Nothing to undo.", r.Namespace), width, 2)
	case !changesLabels && !r.GovernedByChart && len(r.Releases)+len(r.Annotations)+len(r.Remaining) == 0:
		return output.Wrap(fmt.Sprintf("Namespace %s has no %s label and no derived fields. Nothing to undo.", r.Namespace, policy.EnforceLabel), width, 2)
	}
	return r.changesText(width)
}

// changesText lists the changes that were made, or that --apply would make.
func (r *UndoReport) changesText(width int) string {
	var b strings.Builder
	line := func(format string, args ...any) { b.WriteString(output.Wrap(fmt.Sprintf(format, args...), width, 4)) }

	state := "can be turned off"
	verb := "Would remove"
	if r.Applied {
		state = "is off"
		verb = "Removed"
	}
	line("%s %s in namespace %s%s.", r.subject(), state, r.Namespace, warningClause(len(r.LosesClass), r.entries()))
	b.WriteString(r.classLossText(width) + entriesText(r.entries(), width))

	if removed := r.namespaceFields(); len(removed) > 0 {
		b.WriteString("\n")
		line("%s from Namespace %s:", verb, r.Namespace)
		for _, field := range removed {
			line("  %s", field)
		}
	}

	for _, release := range r.Releases {
		b.WriteString("\n")
		line("%s from HelmRelease %s/%s: %s", verb, r.Namespace, release.Name, strings.Join(release.Fields, ", "))
		if release.Upgrades {
			line("  Flux then upgrades the release, which may restart its Pods.")
		}
	}

	if len(r.Remaining) > 0 {
		b.WriteString("\n")
		line("These workloads still have a class, which no longer applies. Change their manifests too:")
	}
	for i := range r.Remaining {
		b.WriteString(output.Fix(r.Remaining[i:], "  ", width)) // Fix prints only the first of a list
	}

	offersApply := !r.Applied && !r.GovernedByChart
	if r.StopsInjection || offersApply {
		b.WriteString("\n")
	}
	if r.StopsInjection {
		line("Running Pods keep their injected constraints until they are recreated.")
	}
	if offersApply {
		line("Nothing was changed. Add --apply to make these changes.")
	}
	return b.String()
}

// warningClause ends a headline with the number of workloads that lose their class or may lack room, if there are any.
func warningClause(classLosses int, entries []entry) string {
	var warnings []string
	if classLosses > 0 {
		warnings = append(warnings, "the new Pods of "+output.Plural(classLosses, "workload")+" would lose their class")
	}
	if counted := countCapacityWarnings(entries); counted != "" {
		warnings = append(warnings, counted)
	}

	if warnings == nil {
		return ""
	}
	return ", but " + strings.Join(warnings, ", and ")
}

// classLossText names every workload that loses its class. The list is never shortened, because it cannot be computed
// again after an uninstall.
func (r *UndoReport) classLossText(width int) string {
	if len(r.LosesClass) == 0 {
		return ""
	}

	var b strings.Builder
	b.WriteString("\n" + output.Wrap("These workloads get their class by injection. Without it, their new Pods may run on other nodes:", width, 4))
	for _, loss := range r.LosesClass {
		b.WriteString(output.Wrap(fmt.Sprintf("  %s %s: class %s", loss.Workload.Kind, loss.Workload.Name, loss.Class), width, 4))
	}
	b.WriteString(output.Wrap("  fix: to keep a workload where it is, copy the constraints of its class into its Pod template", width, 4))
	return b.String()
}

// chartAdvice says how to stop governing a namespace that the chart governs.
func (r *UndoReport) chartAdvice() string {
	advice := fmt.Sprintf("the chart value platformNamespaces governs namespace %s; %s", r.Namespace, platformAdvice)
	if r.RemovesLabel {
		advice += "; to only return to the chart's mode, remove the label " + policy.EnforceLabel
	}
	return advice
}

func (r *UndoReport) subject() string {
	if r.injectionOnly {
		return "Injection"
	}
	return "Enforcement"
}

// namespaceFields lists what is removed from the Namespace.
func (r *UndoReport) namespaceFields() (fields []string) {
	if r.RemovesLabel {
		fields = append(fields, "label "+policy.EnforceLabel)
	}
	if r.StopsInjection {
		fields = append(fields, "injection (label "+policy.InjectLabel+")")
	}
	for _, key := range slices.Sorted(maps.Keys(r.Annotations)) {
		fields = append(fields, "annotation "+key+"="+r.Annotations[key])
	}
	return fields
}

// entries returns an entry for each workload that stands in the way, or else for each that may lack room.
func (r *UndoReport) entries() []entry {
	if !r.failed() {
		return output.MapSlice(r.MayLackRoom, func(w conclusion.Workload) entry {
			return entry{object: w.Object, points: []audit.Conclusion{w.Conclusion}}
		})
	}

	entries := r.harmedEntries()
	if r.Blocking == nil {
		return entries
	}

	// Blocking adds the workloads that are denied or could not be evaluated.
	for _, record := range r.Blocking.Workloads {
		c := record.Conclusion
		blocks := c.ByPolicy && (c.Result == audit.ResultDenied || c.Result == audit.ResultUnknown)
		isListed := slices.ContainsFunc(entries, func(e entry) bool { return e.object == record.Object })
		if blocks && !isListed {
			entries = append(entries, entry{object: record.Object, points: []audit.Conclusion{c}})
		}
	}
	return entries
}

// harmedEntries returns one entry for each workload in Stranded or LosesPods.
func (r *UndoReport) harmedEntries() []entry {
	entries := r.strandedEntries()
	for _, loss := range r.LosesPods {
		at := slices.IndexFunc(entries, func(e entry) bool { return e.object == loss.Object })
		if at < 0 {
			at = len(entries)
			entries = append(entries, entry{object: loss.Object})
		}
		entries[at].points = slices.Insert(entries[at].points, 0, loss.Conclusion)
	}
	return entries
}

func (r *UndoReport) strandedEntries() (entries []entry) {
	if r.Stranded == nil {
		return nil
	}

	for _, affected := range regression.ByWorkload(r.Stranded) {
		c := affected.Conclusion
		// A workload whose restart is unknown both before and after the change has not become worse, so its
		// conclusion does not fail. It still stops the undo, so report it as Unknown.
		if !conclusion.Fails(c) {
			c = audit.Conclusion{Result: audit.ResultUnknown, Severity: audit.SeverityProblem, Advice: audit.Advice{Problem: affected.Worst.After.Unknown}}
		}
		entries = append(entries, entry{object: affected.Object, points: []audit.Conclusion{c}})
	}
	return entries
}

// refusalText explains why nothing is undone.
func (r *UndoReport) refusalText(width int) string {
	entries := r.entries()
	conclusions := output.MapSlice(entries, func(e entry) audit.Conclusion { return e.points[0] })
	counts := conclusion.Count(conclusions)
	answer := fmt.Sprintf("%s stays on in namespace %s: without it, %s.", r.subject(), r.Namespace, cmp.Or(counts, "a restart is not known to be safe"))

	notes := ""
	if r.Blocking != nil {
		notes = output.Notes(r.Blocking.Notes, width)
	}
	return output.Wrap(answer, width, 2) + entriesText(entries, width) + r.classLossText(width) + "\n" + notes + output.Wrap("Nothing was changed. "+r.nextStep(), width, 2)
}

// nextStep tells the user what to do about a refusal.
func (r *UndoReport) nextStep() string {
	const includeRisks = false // count only the Pods that would be denied or stay Pending
	switch {
	case r.Blocking != nil:
		return "First add the constraints of their class to their templates. Warn mode would admit their Pods without them."
	case len(r.LosesPods) == 0 && r.Stranded.Stranded(includeRisks) == nil: // no Pod is certain to fail; only preemption or doubt remains
		return "Fix that first, or go on anyway with --force."
	}
	return "First make the workloads listed above independent of the namespace's classes, for example by adding a toleration to their templates."
}
