package preview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
)

// This file sums up a preview, for the text report and the web UI. Several lines are about binary affinity, which is an
// annotation in which a Pod names the tags of other Pods that it wants to run with, or away from.

// Headline says in one sentence whether the Pods can be scheduled. If the manifests change exactly one existing
// workload, it includes the conclusion about that workload.
func (r *Report) Headline() string {
	answer := r.answer()
	if len(r.Records) != 1 {
		return answer + "."
	}

	record := r.Records[0]
	name, phrase := conclusion.Name(record.Object), conclusion.Phrase(record.Conclusion)
	switch {
	case slices.ContainsFunc(r.Items, func(i Item) bool { return i.workload != record.Object }):
		return answer + "; " + name + ": " + phrase + "."
	case r.Incomplete:
		return answer + "; " + phrase + "."
	case r.Worst() == placement.Fits && record.Conclusion.Result == diagnose.ResultRuns:
		return name + " fits: its " + phrase + "."
	case r.Worst() == placement.Fits:
		return name + " fits; " + phrase + "."
	case !slices.ContainsFunc(r.Items, func(i Item) bool { return i.IsWorkload || i.severity() != output.Blocking }):
		return name + " cannot run: " + phrase + "."
	case r.Items[0].IsWorkload:
		return name + " cannot run all its Pods: " + phrase + "."
	}
	return answer + "; " + phrase + "."
}

// severity returns the severity of the Headline.
func (r *Report) severity() output.Severity {
	worst := conclusion.SeverityOf(conclusion.Of(r.Records)...)
	for i := range r.Items {
		if severity := r.Items[i].severity(); severity != output.Harmless {
			worst = min(worst, severity)
		}
	}

	switch {
	case r.Incomplete:
		return min(worst, output.Uncertain)
	case len(r.Items) == 0:
		return min(worst, output.Harmless)
	}
	return worst
}

// answer returns the start of the Headline, without a full stop.
func (r *Report) answer() string {
	allFit := r.Worst() == placement.Fits

	// An item that stands for a workload has no number of Pods.
	isOverruled := slices.ContainsFunc(r.Items, func(i Item) bool { return i.IsWorkload })
	switch {
	case allFit && r.Incomplete:
		return "The preview is incomplete: something that could change the answer was not evaluated"
	case len(r.Items) == 0 && r.pending:
		return "No Pod or Machine is waiting for a node"
	case len(r.Items) == 0:
		return "There is nothing to schedule"
	case isOverruled && allFit:
		return "All Pods can run"
	case isOverruled:
		return "Some Pods cannot run"
	}
	return r.countResults()
}

// countResults says how many of the Pods fit. It speaks of their workload if they all have the same.
func (r *Report) countResults() string {
	count := map[output.Severity]int{}
	rejected := 0
	for i := range r.Items {
		count[r.Items[i].severity()]++
		if r.Items[i].Rejected != "" {
			rejected++
		}
	}
	total, unfit, doubtful := len(r.Items), count[output.Blocking], count[output.Uncertain]

	// A preview does not simulate preemption, so it cannot say that such a Pod stays Pending.
	unless := ""
	if slices.ContainsFunc(r.Items, func(i Item) bool { return i.mayPreempt() }) {
		unless = " without preemption"
	}

	first := &r.Items[0]
	pods := r.countItems()
	subject := output.Title(first.Object.Kind, first.Object.Namespace, first.Object.Name)
	hasOtherWorkload := slices.ContainsFunc(r.Items, func(i Item) bool { return i.workload != first.workload })
	if workload := first.workloadTitle(); workload != "" && !hasOtherWorkload {
		switch {
		case rejected == total:
			return fmt.Sprintf("%s cannot run: its Pods would be rejected", workload)
		case unfit == total:
			return fmt.Sprintf("%s cannot run %s: no node fits%s", workload, pods, unless)
		case unfit > 0:
			return fmt.Sprintf("%s can run only %d of %s%s", workload, total-unfit, pods, unless)
		case doubtful > 0:
			return fmt.Sprintf("It is uncertain whether %s can run %s", workload, pods)
		}
		return fmt.Sprintf("%s can run %s", workload, pods)
	}

	if affected := cmp.Or(unfit, doubtful, total); affected < total {
		subject = fmt.Sprintf("%d of %s", affected, pods)
	} else if total > 1 {
		subject = "The " + pods
	}
	switch {
	case rejected > 0 && rejected == unfit:
		return subject + " would be rejected"
	case unfit > 0:
		return subject + " cannot be scheduled" + unless
	case doubtful > 0:
		return subject + " may not fit: some constraints were not checked"
	}
	return subject + " can be scheduled"
}

// countItems returns a phrase such as "3 Pods".
func (r *Report) countItems() string {
	kind := r.Items[0].Object.Kind
	if slices.ContainsFunc(r.Items, func(i Item) bool { return i.Object.Kind != kind }) {
		return fmt.Sprintf("%d Pods and Machines", len(r.Items))
	}
	if r.pending {
		kind = "waiting " + kind
	}
	return output.Plural(len(r.Items), kind)
}

// workloadTitle names the workload that the Pod or Machine comes from, or returns "" if it has none.
func (i *Item) workloadTitle() string {
	if i.workload.Kind == "" || i.workload.Kind == i.Object.Kind {
		return ""
	}
	return output.Title(i.workload.Kind, i.workload.Namespace, i.workload.Name)
}

// groups returns the Pods and Machines that have the same result, those that do not fit first. Those that fit are
// grouped by workload. The items that only repeat the conclusion about a workload are left out.
func (r *Report) groups() [][]*Item {
	var items []*Item
	for i := range r.Items {
		if !r.Items[i].IsWorkload {
			items = append(items, &r.Items[i])
		}
	}

	groups := output.GroupBy(items, func(i *Item) string {
		cause := i.cause()
		if i.Verdict == placement.Fits {
			return fmt.Sprint(cause.Key(), i.workloadTitle(), i.Running)
		}
		return cause.Key()
	})
	slices.SortStableFunc(groups, func(a, b []*Item) int { return cmp.Or(cmp.Compare(a[0].severity(), b[0].severity()), len(b)-len(a)) })
	return groups
}

// commonCause returns what the items of one of the groups have in common.
func commonCause(group []*Item) output.Cause {
	cause := output.MergeCauses(output.MapSlice(group, (*Item).cause))[0]
	shortfall := group[0].Shortfall
	if shortfall != "" && !slices.ContainsFunc(group, func(i *Item) bool { return i.Shortfall != shortfall }) {
		cause.Problem = group[0].describeResult() + ", " + shortfall + " short"
	}
	return cause
}

// mayPreempt reports whether the Pod fits no node as it is, but the scheduler might evict other Pods for it.
func (i *Item) mayPreempt() bool {
	return slices.Contains(i.Unmodelled, "preemption")
}

func (i *Item) severity() output.Severity {
	switch i.Verdict {
	case placement.Fits:
		return output.Harmless
	case placement.MayFit:
		return output.Uncertain
	}
	return output.Blocking
}

func (i *Item) describeResult() string {
	switch {
	case i.Rejected != "":
		return verdictText(i.Verdict) + ", it would not be created"
	case i.CandidateCount == 0 && !i.Running:
		return fmt.Sprintf("%s, 0 of %d nodes", verdictText(i.Verdict), i.total)
	}
	return verdictText(i.Verdict)
}

// cause describes the result, without what differs between the Pods of a workload.
func (i *Item) cause() output.Cause {
	c := output.Cause{Severity: i.severity(), Kind: i.Object.Kind, Names: []string{i.name()}, Problem: i.describeResult()}
	if i.Rejected != "" {
		c.Details = []string{cmp.Or(i.Problem, i.Rejected)}
		c.Fixes = i.Fixes
		return c
	}

	c.Obstacles = i.obstacles
	if i.Full != "" {
		c.Details = append(c.Details, i.Full)
	}
	c.Details = append(c.Details, i.unknown...)
	if i.Scheduler != "" {
		c.Details = append(c.Details, "it uses scheduler "+i.Scheduler+", so only the standard filters were checked")
	}
	if i.OldPods > 0 {
		c.Details = append(c.Details, fmt.Sprintf("the rollout stalls with %s still running; a higher maxUnavailable would delete old Pods first", output.Plural(i.OldPods, "old Pod")))
	}
	if len(i.NodePools) > 0 {
		c.Details = append(c.Details, output.ListBetween("only existing nodes were checked; Karpenter may add one from NodePool ", i.NodePools, ""))
	}
	if len(i.FirstOfGroup) > 0 {
		c.Details = append(c.Details, "it requires its own tag "+strings.Join(i.FirstOfGroup, ", ")+", which no scheduled Pod in its namespace has yet",
			"start the group with a Pod that has the tag but does not require it, or use prefer_with_tag")
	}

	// InformativeReason says why the Pod's preferences could not take effect, and AffineNode is the node that it prefers.
	if !i.Informative && i.InformativeReason != "" {
		text := "binary affinity has no effect: " + i.InformativeReason
		if i.AffineNode != "" {
			text += " (" + i.AffineNode + ")"
		}
		c.Details = append(c.Details, text)
	}
	return c
}

func (i *Item) name() string {
	return strings.TrimPrefix(i.Object.Namespace+"/"+i.Object.Name, "/")
}

// destinations returns the distinct nodes that the scheduler would choose for the items, in their order.
func destinations(items []*Item) (nodes []string) {
	for _, same := range output.GroupBy(items, func(i *Item) string { return i.Winner }) {
		if node := same[0].Winner; node != "" {
			nodes = append(nodes, node)
		}
	}
	return nodes
}
