package impact

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change/regression"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/compare"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file describes what a change does to one workload. "The change" is always the edit whose impact is predicted,
// such as a new version of a class. A compare.Change is a comparison: the results for one Pod, template or
// release before and after that edit.

// entry words what the change does to one workload or release. It uses these embedded fields:
//
//   - Changes has one comparison for each affected Pod or template.
//   - Worst is the comparison that the heading describes.
//   - Result is the worst thing that the change causes. If nothing gets worse, it is the result after the change.
type entry struct {
	*regression.Affected
	rollsOut bool // the change starts a rollout
}

// isRelease reports whether the entry is about a HelmRelease. The comparison of a release has no Workload.
func (e *entry) isRelease() bool { return e.Worst.Workload == inventory.Object{} }

// getsWorse reports whether the change makes anything worse. In the conclusion on a predicted change, ByPolicy
// marks a result that the change causes, as opposed to a problem that exists already.
func (e *entry) getsWorse() bool { return e.ByPolicy }

// isHarmful reports whether the change does something worse than to leave running Pods outside their new class.
func (e *entry) isHarmful() bool { return e.getsWorse() && e.Result != diagnose.ResultOutside }

// describe words the effect on a workload for which something gets worse.
func (e *entry) describe() output.Entry {
	name := conclusion.Name(e.Object)
	if release := e.Worst.Release; release != "" && !e.isRelease() {
		name += " of HelmRelease " + release
	}
	return output.Entry{Severity: e.severity(), Heading: name + ": " + e.effect(), Lines: output.MapSlice(e.details(), sentence), Fixes: e.Worst.Fixes}
}

// severity returns the severity of a workload for which something gets worse, which is at least a warning.
func (e *entry) severity() output.Severity {
	return min(conclusion.SeverityOf(e.Conclusion), output.Uncertain)
}

// effect says in a few words what the change does to the workload.
func (e *entry) effect() string { return e.heading() + e.creators() }

// creators returns the condition on the account that creates the Pod, or "".
func (e *entry) creators() string {
	c := e.Worst
	switch {
	case c.Creator != "":
		return " if " + c.Creator + " creates it"
	case len(c.Unless) > 0:
		return " unless " + output.Some(c.Unless, advise.MaxNames) + " creates it"
	}
	return ""
}

// heading returns the conclusion. If nothing gets worse, it says what changes. The first case that applies
// wins, so harm is reported before an exemption or a move to another class.
func (e *entry) heading() string {
	before, after := &e.Worst.Before, &e.Worst.After
	// The change is not to blame, but the object still has a violation, a Pending Pod or an unknown result.
	// Each of the fields explains one such problem, and is empty if the object does not have it.
	hasProblem := after.Message != "" || after.Pending != "" || after.Unknown != "" || after.Capacity != ""
	remainsBad := hasProblem && !e.getsWorse()

	switch {
	case e.isRelease() && after.Verdict == review.Denied: // a release has no Pods of its own
		return fmt.Sprintf("would be denied (%s)", after.Reason)
	case e.isHarmful():
		return conclusion.Phrase(e.Conclusion)
	case remainsBad && e.Result != diagnose.ResultRuns:
		return conclusion.Phrase(e.Conclusion) + ", which is no worse than before"
	case after.Reason == review.Exempt:
		return "is exempt"
	case before.Class != after.Class:
		return e.describeMove()
	case e.getsWorse(): // not harmful, so the result is ResultOutside
		return "moves into its class" + e.when()
	}
	return e.describeHarmless()
}

// describeMove describes a move from one class to another, or to or from no class.
func (e *entry) describeMove() string {
	from, to := e.Worst.Before.Class, e.Worst.After.Class
	switch {
	case to == "":
		return "class " + from + " no longer applies"
	case from == "":
		return "gets class " + to + e.when()
	}
	return "moves from class " + from + " to " + to + e.when()
}

// when ends a sentence about a move with the time at which the Pods move.
func (e *entry) when() string {
	switch {
	case e.isRelease():
		return ""
	case e.rollsOut:
		return " in a rollout that starts at once"
	}
	return " at its next restart"
}

// describeHarmless describes a change that keeps the class and makes nothing worse.
func (e *entry) describeHarmless() string {
	before, after := &e.Worst.Before, &e.Worst.After
	hadViolation := before.Message != ""
	wasPending := before.Pending != ""
	hasNoClass := before.Class == "" && after.Class == ""

	switch {
	case before.Verdict == review.Denied:
		return "would no longer be denied"
	case hadViolation:
		return "would no longer violate the policy"
	case wasPending && e.Result == diagnose.ResultPending && !e.Observed: // another of its new Pods finds no node
		return "new Pods would still stay Pending"
	case wasPending:
		return "new Pods would no longer " + before.DescribeStop()
	case before.Outside && !after.Outside:
		return "would no longer run outside its class"
	case after.Prefers != before.Prefers && after.Prefers != "":
		return "new Pods would prefer " + after.Prefers
	case after.Prefers != before.Prefers:
		return "new Pods would no longer prefer " + before.Prefers
	case hasNoClass && after.Injected && !before.Injected:
		return "new Pods would be kept off nodes that they may not use"
	case hasNoClass && before.Injected && !after.Injected:
		return "new Pods would no longer get injected constraints"
	case after.Injected && !before.Injected:
		return "new Pods get their class by injection"
	case before.Injected && !after.Injected:
		return "new Pods no longer get their class by injection"
	}
	return "new Pods would still be admitted"
}

// details returns the cause, the warnings, and then what happens to the running Pods.
func (e *entry) details() []string {
	return compactLines(slices.Concat([]string{e.cause()}, e.warnings(), podLists(e.Changes)))
}

// compactLines removes empty and repeated lines.
func compactLines(lines []string) []string {
	return slices.Compact(slices.DeleteFunc(lines, func(line string) bool { return line == "" }))
}

func (e *entry) cause() string {
	c := e.Worst
	if e.Result == diagnose.ResultUnknown {
		return cmp.Or(c.Problem, c.After.Message, c.Before.Message)
	}
	return c.Problem
}

// warnings returns what else the change does to the workload.
func (e *entry) warnings() []string {
	c := e.Worst
	lines := []string{c.Effect}
	if e.Result == diagnose.ResultEvicted || e.Result == diagnose.ResultMismatched || e.Result == diagnose.ResultTolerated {
		lines = append(lines, cmp.Or(c.After.Unknown, c.After.Capacity)) // why it is not known whether the Pod's replacement would be scheduled
	}
	losesNode := slices.IndexFunc(e.Changes, func(each *compare.Change) bool { return each.After.Mismatch != "" })
	if e.Result == diagnose.ResultDenied && losesNode >= 0 { // a restart of a DaemonSet ends the denials, but not the loss
		lines = append(lines, e.Changes[losesNode].After.Mismatch)
	}
	// podLists shows the other results.
	aboutNewPods := []diagnose.Result{diagnose.ResultPending, diagnose.ResultMayStayPending, diagnose.ResultPreempts, diagnose.ResultUnknown, diagnose.ResultTolerated, diagnose.ResultCapacity, diagnose.ResultAttention}
	for _, other := range e.Regressions() {
		if other.Result != e.Result && slices.Contains(aboutNewPods, other.Result) {
			lines = append(lines, "in addition, "+conclusion.Phrase(other))
		}
	}
	changesClass := c.Before.Class != "" && c.After.Class != "" && c.Before.Class != c.After.Class
	if changesClass && e.isHarmful() { // otherwise the heading says so
		lines = append(lines, "its class changes from "+c.Before.Class+" to "+c.After.Class)
	}
	return compactLines(slices.DeleteFunc(lines, func(line string) bool { return line == e.cause() }))
}

// podLists returns one line for each thing that happens to running Pods, with the names of those Pods.
func podLists(changes []*compare.Change) []string {
	var lines []string
	for _, same := range output.GroupBy(changes, labelOfPod) {
		if label := labelOfPod(same[0]); label != "" {
			pods := output.MapSlice(same, func(c *compare.Change) string { return c.Object.Name })
			lines = append(lines, output.ListLine(label+": ", slices.Compact(pods), advise.MaxNames))
		}
	}
	return lines
}

// labelOfPod returns the label of the list in which an entry names a running Pod, or "".
func labelOfPod(c *compare.Change) string {
	isEvicted := c.After.Evicted != ""
	mismatchesNode := c.After.Mismatch != ""
	reservedFor := c.After.Reserved // the exclusive class on whose node the Pod may not run, or ""

	switch {
	case isEvicted:
		return "Pods that are evicted"
	case mismatchesNode:
		return "Pods that no longer match their node"
	case c.After.Stale != "":
		return "Pending Pods with old constraints"
	// An exemption allows the two cases below, but does not protect a Pod from a change of its node.
	case c.After.Reason == review.Exempt:
		return ""
	case reservedFor != "":
		return "Pods on nodes reserved for class " + reservedFor
	case c.After.Outside:
		return "Pods left outside its class"
	}
	return ""
}

// sentence adds a full stop, and capitalizes the first word unless it may be a name or a field.
func sentence(text string) string {
	first, _, _ := strings.Cut(text, " ")
	isPlainWord := first != "" && !strings.ContainsFunc(first, func(r rune) bool { return r < 'a' || r > 'z' })
	if isPlainWord {
		text = strings.ToUpper(text[:1]) + text[1:]
	}
	return strings.TrimSuffix(text, ".") + "."
}
