package impact

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file keeps a report on one screen, because one edit can harm hundreds of workloads in the same way.

// maxNamed limits the workloads that a group names. JSON and YAML list all.
const maxNamed = 3

// group has the workloads of one class that get worse for the same cause, the worst first.
type group []*entry

// groupKey identifies a group. All shortages of a class have the same key, because the same nodes would end them.
type groupKey struct {
	class      string
	isShortage bool

	result    audit.Result
	reason    review.Reason
	cause     audit.CauseKind
	term      string
	isRelease bool
	creators  string
}

func (e *entry) groupKey() groupKey {
	c := e.Worst
	if e.isShortage() {
		return groupKey{class: c.After.Class, isShortage: true}
	}

	key := groupKey{class: c.After.Class, result: e.Result, reason: e.Reason, isRelease: e.isRelease(), creators: e.creators()}
	switch {
	case c.Cause != nil && e.Result != audit.ResultDenied: // the result and the reason also depend on whether it has Pods
		key.result, key.reason = audit.ResultPending, ""
		key.cause, key.term = c.Cause.Kind, c.Cause.Term
	case e.Result == audit.ResultUnknown, e.Result == audit.ResultOutside: // only the text distinguishes their causes
		key.term = c.Problem
	case e.Result == audit.ResultAttention: // each DaemonSet has its own command
		key.term = conclusion.Name(e.Object)
	}
	return key
}

// isShortage reports whether the workload lacks nothing but free resources, or may lack them.
func (e *entry) isShortage() bool {
	return e.Worst.LacksRoom || e.Result == audit.ResultPreempts || e.Result == audit.ResultCapacity
}

// groupBy returns the groups in the order of their first entries.
func groupBy[K comparable](entries []*entry, keyOf func(*entry) K) (groups []group) {
	positions := map[K]int{}
	for _, e := range entries {
		key := keyOf(e)
		if _, exists := positions[key]; !exists {
			positions[key] = len(groups)
			groups = append(groups, nil)
		}
		groups[positions[key]] = append(groups[positions[key]], e)
	}
	return groups
}

// text counts the workloads, names a few, and explains the worst.
func (g group) text(width int) string {
	worst := g[0]
	if len(g) == 1 {
		return worst.text(width)
	}

	text := output.Wrap(g.heading(), width, 4) + output.Wrap("  "+g.names(maxNamed), width, 4)
	if details := worst.details(); worst.isHarmful() && len(details) > 0 {
		text += output.Wrap("  "+sentence("for "+path.Join(worst.Object.Namespace, worst.Object.Name)+": "+details[0]), width, 4)
	}
	return text + output.Fix(g.fixes(), "  ", width)
}

func (g group) heading() string {
	worst := g[0]
	title := "Without a class"
	if class := worst.Worst.After.Class; class != "" {
		title = "Class " + class
	}

	counts := conclusion.Count(output.MapSlice(g, func(e *entry) audit.Conclusion { return e.Conclusion }))
	switch {
	case worst.isShortage():
		return title + ", short of room: " + counts
	case worst.Reason != "":
		counts += " (" + string(worst.Reason) + ")"
	}
	return title + ": " + counts + worst.creators()
}

func (g group) names(limit int) string {
	return output.Some(output.MapSlice(g, func(e *entry) string { return conclusion.Name(e.Object) }), limit)
}

// fixes returns the corrections that the workloads need, as one fix. The other fixes are those of the worst workload,
// unless they would end a shortage only for that workload.
func (g group) fixes() []review.Fix {
	worst := g[0]
	fixes := slices.DeleteFunc(slices.Clone(worst.Worst.Fixes), isCorrection)
	if worst.isShortage() {
		if !conclusion.Fails(worst.Conclusion) {
			return nil
		}
		fixes = []review.Fix{{Kind: fix.AddNodes, Actor: fix.Admin,
			Text: "add nodes that these workloads can use, before the change; if cluster-autoscaler does that, set scalesFromZero in their class"}}
	}

	var correction review.Fix
	var texts []string
	for _, e := range g {
		if own := e.Worst.Fixes; len(own) > 0 && isCorrection(own[0]) && !slices.Contains(texts, own[0].Text) {
			correction = cmp.Or(correction, own[0])
			texts = append(texts, own[0].Text)
		}
	}
	if len(texts) == 0 {
		return fixes
	}

	if len(texts) > maxNamed {
		texts = append(texts[:maxNamed], "for the other workloads, see -o yaml")
	}
	correction.Text = strings.Join(texts, "; ")
	if len(fixes) > 0 && (worst.isShortage() || !isCorrection(worst.Worst.Fixes[0])) {
		fixes[0].Text = ifIntended + fixes[0].Text
	}
	return append([]review.Fix{correction}, fixes...)
}

// describeUnharmed counts the workloads for which nothing gets worse, and names the most common effects.
func describeUnharmed(entries []*entry) string {
	groups := groupBy(entries, (*entry).effect)
	slices.SortStableFunc(groups, func(a, b group) int { return cmp.Compare(len(b), len(a)) })

	sentences := []string{"Nothing gets worse for " + output.Plural(len(entries), "workload") + "."}
	for _, g := range groups[:min(len(groups), maxNamed)] {
		sentences = append(sentences, g.names(1)+": "+g[0].effect()+".")
		if ofClass := g[0].Worst.Effect; ofClass != "" && !slices.Contains(sentences, sentence(ofClass)) {
			sentences = append(sentences, sentence(ofClass))
		}
	}
	if len(groups) > maxNamed {
		sentences = append(sentences, "For the rest, use -o yaml.")
	}
	return strings.Join(sentences, " ")
}
