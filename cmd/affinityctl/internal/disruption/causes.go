package disruption

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file describes the causes that a drain and a maintenance plan have in common, and sums them up for a headline.

// Reasons of the causes that are no Blocker.
const (
	// ReasonUnmanaged means that no controller recreates the Pod.
	ReasonUnmanaged = "Unmanaged"
	// ReasonMayNotFit means that the replacement has a node, but is not certain to get it.
	ReasonMayNotFit = "MayNotFit"
	// ReasonPreempts means that the replacement has a node only if the scheduler evicts other Pods.
	ReasonPreempts = "Preempts"
	// ReasonUnread means that some input is missing.
	ReasonUnread = "Unread"
)

// phrase describes a Reason in a headline: for one object, and for several.
type phrase struct{ reason, one, many string }

// phrases is in the order in which causes are reported. A Pod without a controller comes first, because it is lost.
// Pods that fit nowhere can have many causes, so they come last among the blockers, where they hide no other.
var phrases = []phrase{
	{ReasonUnmanaged, "has no controller", "have no controller"},
	{ReasonDenied, "could not be recreated", "could not be recreated"},
	{ReasonNotReplaced, "would fail its Job or workflow", "would fail their Jobs or workflows"},
	{ReasonReturns, "may return despite the cordon", "may return despite the cordon"},
	{ReasonBudget, "forbids an eviction", "forbid evictions"},
	{ReasonNoPlace, "fits on no other node", "fit on no other node"},
	{ReasonPreempts, "would preempt other Pods", "would preempt other Pods"},
	{ReasonMayNotFit, "may not fit elsewhere", "may not fit elsewhere"},
	{ReasonUnread, "some input is missing", ""},
}

// rank returns the position of a cause's reason in phrases.
func rank(c output.Cause) int {
	return slices.IndexFunc(phrases, func(p phrase) bool { return p.reason == c.Reason })
}

// GroupCauses merges equal causes, and puts them in the order of a report.
func GroupCauses(causes []output.Cause) []output.Cause {
	groups := output.MergeCauses(causes)
	slices.SortStableFunc(groups, func(a, b output.Cause) int {
		return cmp.Or(cmp.Compare(a.Severity, b.Severity), rank(a)-rank(b), len(b.Names)-len(a.Names))
	})
	return groups
}

// Headline completes the start of a sentence with the worst of the causes, as far as they fit on the line.
// causes is a result of GroupCauses, and is not empty.
func Headline(start string, causes []output.Cause) string {
	worst := slices.DeleteFunc(slices.Clone(causes), func(c output.Cause) bool { return c.Severity != causes[0].Severity })

	var text string
	var lastNames []string
	for _, same := range output.GroupBy(worst, func(c output.Cause) string { return c.Reason + " " + c.Kind }) {
		var names []string
		for _, c := range same {
			names = append(names, c.Names...)
		}
		names = sets.List(sets.New(names...))

		wordings := headlineClauses(&same[0], names, slices.Equal(names, lastNames))
		if text != "" {
			wordings = output.MapSlice(wordings, func(clause string) string { return text + ", and " + clause })
		}
		at := slices.IndexFunc(wordings, func(wording string) bool { return len(start+wording) < output.MaxLine })
		if at < 0 && text != "" {
			break
		}
		text, lastNames = wordings[max(at, 0)], names
	}
	return start + text + "."
}

// headlineClauses returns the clause of a headline for the objects that share the reason of a cause, and then its
// shorter forms. areKnown is true if the previous clause is about the same objects.
func headlineClauses(c *output.Cause, names []string, areKnown bool) []string {
	says := phrases[rank(*c)]
	count := output.Plural(len(names), c.Kind)
	switch {
	case len(names) == 0:
		return []string{says.one}
	case len(names) == 1 && areKnown:
		return []string{"it " + says.one}
	case len(names) == 1:
		return []string{c.Kind + " " + names[0] + " " + says.one, count + " " + says.one}
	case c.Reason == ReasonUnmanaged:
		return []string{c.Kind + " " + output.Some(names, 1) + " " + says.many, count + " " + says.many}
	}
	return []string{count + " " + says.many}
}

// PodCause returns a cause that concerns one Pod.
func PodCause(severity output.Severity, reason, pod, problem string) output.Cause {
	return output.Cause{Severity: severity, Reason: reason, Kind: "Pod", Names: []string{pod}, Problem: problem}
}

// MayNotFitCause describes a Pod or Machine that has a node, but is not certain to get it.
func MayNotFitCause(kind, name, why string) output.Cause {
	cause := PodCause(output.Uncertain, ReasonMayNotFit, name, why)
	cause.Kind, cause.Fixes = kind, AddNodeFix("that it can use, or evict one Pod at a time and wait for its replacement")
	return cause
}

// UnmanagedCause describes a Pod without a controller.
func UnmanagedCause(pod string) output.Cause {
	cause := PodCause(output.Blocking, ReasonUnmanaged, pod, "kubectl drain evicts such a Pod only if forced, and nothing recreates it")
	cause.Fixes = userFix("first have its owner run it on another node, or delete it if it is no longer needed")
	return cause
}

func userFix(text string) []fix.Fix {
	return []fix.Fix{{Kind: fix.Correct, Actor: fix.User, Text: text}}
}

// AddNodeFix returns the fix that provides a node. kind ends the sentence.
func AddNodeFix(kind string) []fix.Fix {
	return []fix.Fix{{Kind: fix.AddNodes, Actor: fix.Admin, Text: "first add a new node " + kind}}
}

// BlockerCause describes a result of ReplacementBlocker. A denial loses the name of its Pod, so that the Pods of a
// workload share the cause.
func (p *Predictor) BlockerCause(b *Blocker, replacement *placement.Request) output.Cause {
	cause := PodCause(output.Blocking, b.Reason, b.Pod, b.Message)
	cause.Kind = replacement.Object.Kind
	if b.Reason == ReasonDenied {
		rejection := p.model.Rejection(replacement)
		cause.Problem = "its replacement would be denied"
		cause.Details = []string{rejection.Problem}
		cause.Fixes = rejection.Fixes
	} else if replacement.NodeName == "" { // the message about spec.nodeName has its fix
		cause.Fixes = userFix("first remove the toleration that covers node.kubernetes.io/unschedulable from its template")
	}
	return cause
}

// NoPlaceCause describes a Pod or Machine for which the simulation found no node. possible lists the nodes that could
// fit it if the other Pods were placed differently.
func NoPlaceCause(name string, preview *placement.Preview, possible []string) output.Cause {
	cause := PodCause(output.Blocking, ReasonNoPlace, name, "no other node fits")
	cause.Kind = preview.Object.Kind
	cause.Obstacles = output.Obstacles(preview)
	if len(possible) > 0 {
		cause.Problem = "no node fits after the other Pods move"
	}

	stage := ""
	if len(cause.Obstacles) > 0 {
		stage = cause.Obstacles[0].Stage
	}
	cause.Fixes = advise.ForStage(stage)
	return cause
}

// PreemptionCauses describes the Pods that fit only by preempting others. That makes a drain uncertain, because the
// victims stop without regard to their PodDisruptionBudgets, and may find no other node. The causes name all victims,
// so that GroupCauses merges them.
func PreemptionCauses(previews map[string]*placement.Preview) (causes []output.Cause) {
	victims := sets.New[string]()
	for _, pod := range slices.Sorted(maps.Keys(previews)) {
		if preempted := previews[pod].Victims; len(preempted) > 0 {
			victims.Insert(output.MapSlice(preempted, types.NamespacedName.String)...)
			causes = append(causes, PodCause(output.Uncertain, ReasonPreempts, pod, "no node has free room, so the scheduler would preempt Pods of a lower priority"))
		}
	}

	for i := range causes {
		causes[i].Details = []string{output.ListBetween("These Pods would stop, and may find no other node: ", sets.List(victims), ".")}
		causes[i].Fixes = AddNodeFix("for it, unless those Pods only hold spare capacity")
	}
	return causes
}

// UnreadCauses converts notes about missing input that could block a drain.
func UnreadCauses(notes []string) []output.Cause {
	return output.MapSlice(notes, func(note string) output.Cause {
		return output.Cause{Severity: output.Uncertain, Reason: ReasonUnread, Problem: "Missing input: " + note}
	})
}

var awaitCompletion = userFix("cordon its node, and wait until the Pod has finished")

// Cause describes the loss of the Pod.
func (u Unreplaced) Cause() output.Cause {
	if u.Fails {
		cause := PodCause(output.Blocking, ReasonNotReplaced, u.Pod, u.Why)
		cause.Fixes = awaitCompletion
		return cause
	}
	return PodCause(output.Harmless, ReasonNotReplaced, u.Pod, "no other node is needed, because "+u.Why)
}

// CountMovers returns a phrase such as "2 Pods and 1 Machine need to move".
func CountMovers(pods, machines int) string {
	var subjects []string
	if pods > 0 {
		subjects = append(subjects, output.Plural(pods, "Pod"))
	}
	if machines > 0 {
		subjects = append(subjects, output.Plural(machines, "Machine"))
	}

	verb := "need"
	if pods+machines == 1 {
		verb = "needs"
	}
	return cmp.Or(strings.Join(subjects, " and "), "0 Pods") + " " + verb + " to move"
}
