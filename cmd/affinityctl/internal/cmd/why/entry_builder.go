package why

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// entryBuilder words one entry. Several problems can have the same fix, which it adds once.
type entryBuilder struct {
	output.Entry
	shown      []review.Fix
	hasPreview bool // a fix has the command for a preview
}

func (b *entryBuilder) add(s output.Statement) { b.Statements = append(b.Statements, s) }

func (b *entryBuilder) line(text string) { b.add(output.Statement{Text: text}) }

// fixes adds the recommended fix in full, and the instructions of the others. It skips those that the entry has.
func (b *entryBuilder) fixes(fixes []review.Fix) {
	if len(fixes) == 0 {
		return
	}

	ways := output.Ways(fixes)
	if !b.hasFix(ways[0]) {
		b.shown = append(b.shown, ways...)
		b.add(output.Statement{Ways: output.DescribeWays(fixes)})
		if ways[0].Kind == fix.Inspect && ways[0].Command != "" { // for an existing Pod, only the preview has a command
			b.hasPreview = true
		}
	}

	for _, f := range fix.Recommend(fixes).Others {
		if b.hasFix(f) {
			continue
		}
		b.shown = append(b.shown, f)
		way := output.Way{Label: "or", Sentence: f.Addressee() + f.Sentence()}
		if f.Risk != "" {
			way.Risks = []output.Detail{{Label: "risk", Text: f.Risk}}
		}
		if f.Kind == fix.Inspect && f.Command != "" {
			way.Code = []output.Detail{{Label: "run", Text: f.Command}}
		}
		b.add(output.Statement{Ways: []output.Way{way}})
	}
}

// conclusionFixes adds the fixes for the conclusion of an entry. If the alike entries need other fixes or commands, it
// adds those too.
func (b *entryBuilder) conclusionFixes(e *entry, alike []*entry) {
	all := output.Entry{Members: pointsOf(append([]*entry{e}, alike...)).Members()}
	if own := (output.Entry{Fixes: e.conclusion.Fixes}); all.FixText(0) != own.FixText(0) {
		b.shown = append(b.shown, output.Ways(e.conclusion.Fixes)...)
		b.add(output.Statement{Ways: all.Ways()})
	}
	b.fixes(e.conclusion.Fixes)
}

// hasFix reports whether the entry has a fix already. It may have it with further steps, such as deleting the
// Pending Pods.
func (b *entryBuilder) hasFix(f review.Fix) bool {
	return slices.ContainsFunc(b.shown, func(shown review.Fix) bool {
		return shown.Kind == f.Kind && shown.Object == f.Object && shown.Text == f.Text && (f.Command == "" || f.Command == shown.Command)
	})
}

// describeEntry words the conclusion about a workload, and then the facts behind it. It only names the entries that are
// alike.
func describeEntry(e *entry, alike []*entry) output.Entry {
	c := e.conclusion

	// 1. The conclusion about the workload.
	b := &entryBuilder{Entry: output.Entry{Severity: e.severity(), Heading: e.title() + ": " + e.phrase()}}
	if len(alike) > 0 {
		b.line(strings.TrimSpace(pointsOf(alike).Names(conclusion.SameHolds)))
	}
	// If the cause is this object's own problem, use summary, which may add context to it.
	cause := c.Problem
	if cause != "" && cause == e.Problem {
		cause = e.summary()
	}
	// Most developers may not read Nodes, so one plain line takes the place of the API server's error.
	lacksNodes := e.nodesUnread && conclusion.IsUnverified(c)
	enforcement := e.enforcementNote()
	if cause != "" && !lacksNodes {
		if enforcement != "" && cause == e.summary() { // the cause is the verdict, so step 3 would repeat it
			b.line(enforcement)
			enforcement = ""
		}
		b.line(cause)
		b.conclusionFixes(e, alike)
	}

	// 2. The present state.
	if state := e.state(); state != "" {
		b.line("now: " + state)
	}
	if lacksNodes {
		b.line("not checked: whether new Pods would find a node, because the Nodes were not read")
	}
	if e.Unschedulable != "" && c.Quotes != advise.FromScheduler {
		b.add(output.Statement{Quote: "scheduler: " + e.Unschedulable})
	}

	// 3. The verdict on this object.
	if enforcement != "" {
		b.line(enforcement) // ends in a colon, so the verdict must follow
	}
	if enforcement != "" || e.verdictAddsToConclusion() {
		b.line(e.summary())
		b.fixes(e.Fixes)
	}

	// 4. The other findings, and the details.
	for _, finding := range e.problems {
		// Step 1 has covered the cause of the conclusion, so print only what the finding adds.
		if !e.sharesCause(finding) {
			b.line(withReason(finding))
			b.fixes(finding.Fixes)
		}
		b.problemDetails(finding, e.Record.Object)
	}
	b.children(e.children, cause)
	// Skip the warnings that are printed elsewhere: the last e.repeated ones repeat the verdict, and those in
	// e.ignored are also problems. Those in e.noNode repeat the cause, if the scan has found it.
	hasCause := c.ByPolicy || c.Reason == diagnose.ReasonPendingAnyway
	isExplained := c.Result == diagnose.ResultPending && hasCause && !e.nodesUnread
	for _, warning := range e.Warnings[:len(e.Warnings)-e.repeated] {
		isRepeated := slices.Contains(e.ignored, warning) || isExplained && slices.Contains(e.noNode, warning)
		if !isRepeated {
			b.line("warning: " + warning)
		}
	}
	b.details(e.Item)

	// 5. What it still selects by hand. That is no fault, so it comes last.
	for _, conversion := range e.byHand {
		b.add(output.Statement{Text: "by hand: " + conversion.Problem, Ways: output.DescribeWays(conversion.Fixes)})
	}
	return b.Entry
}

// sharesCause reports whether a finding decided the conclusion, or has the same cause as the finding that did.
func (e *entry) sharesCause(finding *scan.Problem) bool {
	return e.conclusion.Problem != "" && e.conclusion.Covers(finding.Advice)
}

// verdictAddsToConclusion reports whether the verdict on the entry's object says something that the conclusion about
// its workload does not.
func (e *entry) verdictAddsToConclusion() bool {
	// A conclusion without a finding does not say why the Pods are admitted. The verdict does, for example with "it
	// satisfies all requirements after injection".
	c := e.conclusion
	hasNoFinding := c.Result == diagnose.ResultRuns || conclusion.IsUnverified(c)
	if hasNoFinding {
		return true
	}

	// Observed means that Pods are Pending now. If this object has no node and its verdict has no message, the
	// conclusion covers all that is wrong with it.
	isOnlyPending := c.Observed && e.Message == "" && e.Node == ""
	if isOnlyPending {
		return false
	}

	return e.Problem != "" && !c.Covers(e.Advice)
}

func withReason(problem *scan.Problem) string {
	return fmt.Sprintf("%s (%s)", problem.Problem, problem.Reason)
}

func (b *entryBuilder) problemDetails(problem *scan.Problem, subject inventory.Object) {
	if problem.Reason != diagnose.ReasonForeignPod { // its details repeat the cause for each node
		for _, detail := range problem.Details {
			b.line("detail: " + detail)
		}
	}
	if affected := conclusion.AffectedObjects(problem, subject); affected != "" {
		b.line(affected)
	}
}

// children adds the objects that a workload controls. Consecutive objects with the same summary share one line.
// cause is the one that the entry has already.
func (b *entryBuilder) children(children []*Item, cause string) {
	var names []string
	for n, item := range children {
		name := item.Object.Kind + " " + item.Object.Name
		if item.Node != "" {
			name += " on " + item.Node
		}
		names = append(names, name)

		endsGroup := n+1 == len(children) || children[n+1].summary() != item.summary()
		if endsGroup {
			summary := item.summary()
			if summary == cause {
				summary = "the same cause as its workload"
			}
			b.line(output.JoinShort(names) + ": " + summary)
			b.fixes(item.Fixes)
			names = nil
		}
	}
}

func (b *entryBuilder) details(i *Item) {
	for _, row := range i.rows() {
		b.line(row)
	}
	repeatsPreview := b.hasPreview && i.Scheduling != "" // Next is a preview for a Pod without a node
	if i.Next != "" && !repeatsPreview {
		b.add(output.Statement{Command: output.Detail{Label: "next", Text: i.Next}})
	}

	hasOwners := slices.ContainsFunc(i.Lineage.Branches, func(b describe.Branch) bool { return len(b.Hops) > 1 })
	isUnresolved := i.Lineage.Why != "" && !i.Lineage.EndsWithoutRelease()
	if hasOwners || isUnresolved {
		b.line("lineage:")
		b.add(output.Statement{Drawing: func(indent string, width int) string {
			var tree strings.Builder
			i.Lineage.Tree(&tree, indent, width)
			if isUnresolved {
				tree.WriteString(output.WrapClauses(indent+i.Lineage.Outcome+": "+i.Lineage.Why, width, len(indent)))
			}
			return tree.String()
		}})
	}
}

// rows returns the facts behind the verdict, as "name: value" lines.
func (i *Item) rows() (rows []string) {
	add := func(name, value string) {
		if value != "" {
			rows = append(rows, name+": "+value)
		}
	}

	for _, violation := range i.Violations {
		add("detail", violation.Field+": "+violation.Message)
	}

	class := i.Class
	if i.Selector != "" {
		class += " (" + i.Selector + ")"
	}
	add("class", class)
	add("named by", i.ClassSource)
	if preferred := i.PreferredDefault; preferred != nil && preferred.Pods > 0 {
		add("prefers", fmt.Sprintf("%s (%s)", preferred.Class, preferred))
	}
	if i.OptOut != nil {
		add("opt-out", fmt.Sprintf("%s %s declines the cluster's default with an empty annotation %s", i.OptOut.Kind, i.OptOut.Name, policy.ClassAnnotation))
	}
	add("injected", describeInjection(i.injection))
	if len(i.avoids) > 0 {
		add("injected", "its template avoids the reserved nodes of "+output.JoinShort(i.avoids))
	}

	if i.SpreadRelaxedBy != "" {
		add("spread", "ScheduleAnyway instead of DoNotSchedule, because "+i.SpreadRelaxedBy+" may tie the Pod to a domain")
	}
	if i.nodesUnread && i.Class != "" && i.Node != "" {
		add("node", i.Node+" (nodes were not read, so it may be outside its class)")
	}
	if i.Governed {
		add("mode", string(i.Mode))
	}
	add("scheduling", i.Scheduling)
	add("placed", i.Placed)
	return rows
}

func describeInjection(injection *affinityclass.Injection) string {
	if injection == nil {
		return ""
	}

	var parts []string
	if len(injection.NodeSelector) > 0 {
		parts = append(parts, "nodeSelector "+labels.FormatLabels(injection.NodeSelector))
	}
	if len(injection.ExcludedClasses) > 0 {
		parts = append(parts, "node affinity that avoids the reserved nodes of "+output.JoinShort(injection.ExcludedClasses))
	} else if injection.NodeAffinity != nil {
		parts = append(parts, "the required node affinity of the class")
	}
	if injection.PreferredClass != "" {
		parts = append(parts, "a preference for the nodes of the default class "+injection.PreferredClass)
	} else if len(injection.Preferred) > 0 {
		parts = append(parts, "the preferred nodes of the class")
	}
	for _, t := range injection.Tolerations {
		parts = append(parts, "toleration of "+cmp.Or(t.Key, "every taint"))
	}
	for _, spread := range injection.TopologySpread {
		parts = append(parts, "spread over "+spread.TopologyKey)
	}
	return strings.Join(parts, "; ")
}
