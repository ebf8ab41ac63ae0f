package advise

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
)

// This file describes Pods that find no node, or may not.

const (
	previewText     = "see what rejects each node"
	checkNodePlugin = "check the tolerations and the node selector of its DaemonSet"
)

var moveData = fix.Fix{Kind: fix.MoveData, Actor: fix.User, Text: "move the data to a volume inside the class"}

// fillClass returns the fix for a class that has no node.
func fillClass(limit nodelimit.Limit) fix.Fix {
	return fix.Fix{Kind: fix.AddNodes, Actor: fix.Admin, Text: checkSelector + limit.Selector()}
}

// describeCause returns the cause in words, and the fix to offer if findFixes finds no better one.
func describeCause(f *diagnose.Fact) Advice {
	if f.Cause.IsRejection() {
		return describeRejectedPod(f)
	}

	advice := newAdvice(describeRemedy(f))
	if advice.Problem == "" {
		advice = describeRejection(f)
		if device := f.Remedy.Device; device != nil && device.Name == f.Cause.Term { // the reservation says it all
			advice.Problem = "it requests " + device.Name
		}
		advice.Problem += describeReservedDevice(f)
	}
	if f.Cause.Kind != restart.CauseVolume {
		advice.Problem += describeVolumeLimit(f)
	}
	return withAutoscalerNote(advice, f)
}

func describeVolumeLimit(f *diagnose.Fact) string {
	if f.Claim == "" {
		return ""
	}
	return "; the volume of its claim " + f.Claim + " rules out other nodes"
}

// describeRejection describes the filter that rejects the nodes.
func describeRejection(f *diagnose.Fact) Advice {
	c := f.Cause
	limit := f.Limit

	// Rivals are other workloads that restart too, and compete for the same nodes.
	hasRivals := len(c.Rivals) > 0
	if hasRivals && c.Kind == restart.CauseRollout {
		problem := fmt.Sprintf("its rollouts would stall, because the new Pods of %s leave no room for its next Pod (%s)", describeObjects(c.Rivals), c.Detail)
		return newAdvice(problem, addCapacity(f.Item, f.Restart.Failure))
	}
	if hasRivals && c.Kind == restart.CauseAffinity && !f.IsShortage() {
		return newAdvice(fmt.Sprintf("its affinity to other Pods leaves it no node after the restart of %s (%s)", describeObjects(c.Rivals), c.Detail))
	}
	if hasRivals {
		problem := fmt.Sprintf("its nodes have no room both for it and for %s, which also restarts (%s); the order decides which of them stays Pending", describeObjects(c.Rivals), c.Detail)
		return newAdvice(problem, addCapacity(f.Item, f.Restart.Failure))
	}

	if c.LacksDriver {
		return describeMissingDriver(c)
	}
	if len(c.Taints) > 0 {
		return describeTaintedResource(f)
	}

	if c.Kind == restart.CauseTaint {
		return describeTaints(f)
	}
	if len(f.Cordoned) > 0 {
		return newAdvice(describeCordon(f), uncordon(f)...)
	}

	// The texts below name the class, except those about rollouts.
	namesClass := c.Kind != restart.CauseRollout
	if namesClass && !limit.HasClasses() && f.Restart.Failure != nil {
		return describeWithoutClass(f.Restart)
	}

	addNodes := func(text string) fix.Fix { return fix.Fix{Kind: fix.AddNodes, Actor: fix.Admin, Text: text} }
	switch c.Kind {
	case restart.CauseRollout:
		if c.VolumeInUse {
			return newAdvice(fmt.Sprintf("its rollout would stall, because an old Pod keeps its volume until a new one is ready (%s)", c.Detail),
				correct("use the update strategy Recreate; it is then down during each rollout"))
		}
		if slices.ContainsFunc(f.Item.Workload.Items, func(other *admit.Item) bool { return !sharesController(f.Item, other) }) {
			return newAdvice(fmt.Sprintf("it does not fit until other Pods of its owner are replaced (%s)", c.Detail))
		}
		stall := fmt.Sprintf("its rollout would stall, because a new Pod does not fit while the old ones run (%s)", c.Detail)
		if f.Item.Workload.Kind == inventory.DaemonSet {
			return newAdvice(stall, correct("set its maxSurge to 0 and its maxUnavailable to 1; each node then runs without its Pod for a moment"))
		}
		return newAdvice(stall, correct("replace all its Pods at once, for example by scaling it to zero and back; it is down meanwhile"))
	case restart.CauseNoNode:
		return newAdvice(fmt.Sprintf("there is no node in %s", limit), fillClass(limit))
	case restart.CauseSelector:
		return newAdvice(fmt.Sprintf("its %s excludes every node in %s", c.Term, limit),
			addNodes("add such a node to the class"))
	case restart.CauseCordon:
		return newAdvice(fmt.Sprintf("the nodes in %s that suit it are cordoned", limit),
			fix.Fix{Kind: fix.Uncordon, Actor: fix.Admin, Text: "uncordon one once its maintenance is over"})
	case restart.CauseVolume:
		problem := fmt.Sprintf("no node in %s that suits it can reach its volume (%s)", limit, c.Detail)
		if !f.HasPinnedVolume { // a claim is missing or unbound, so there is no data to move
			return newAdvice(problem)
		}
		return newAdvice(problem, moveData)
	case restart.CauseSpread:
		return newAdvice(fmt.Sprintf("the nodes in %s cannot satisfy its spread over %s", limit, c.Term),
			addNodes("add a suitable node to each domain"))
	case restart.CauseAntiAffinity:
		return newAdvice(fmt.Sprintf("%s has too few nodes for its Pod anti-affinity", limit),
			addNodes("add a node with another "+cmp.Or(c.Term, "topology domain")+" to the class"))
	case restart.CauseCapacity:
		return newAdvice(fmt.Sprintf("the nodes in %s are full (%s)", limit, c.Detail),
			addCapacity(f.Item, f.Restart.Failure))
	case restart.CauseResource:
		return newAdvice(fmt.Sprintf("no node in %s has the %s that it requests", limit, c.Term),
			addNodes("add such a node to the class"))
	}
	return newAdvice(fmt.Sprintf("no node in %s fits (%s)", limit, c.Detail),
		fix.Fix{Kind: fix.Inspect, Actor: fix.User, Text: previewText})
}

func describeMissingDriver(c *restart.Cause) Advice {
	text := "first run the node plugin of " + c.Term + " on those nodes; " + checkNodePlugin
	return newAdvice(fmt.Sprintf("its volume cannot be mounted on any node that it can use (%s)", c.Detail),
		fix.Fix{Kind: fix.Correct, Actor: fix.Admin, Text: text})
}

// describeCordon names the cordoned nodes of a fact. It must have one.
func describeCordon(f *diagnose.Fact) string {
	nodes := "every node"
	if f.Limit.HasClasses() {
		nodes += " in " + f.Limit.String()
	}
	return fmt.Sprintf("%s that suits it is cordoned (%s)", nodes, bounded.JoinTruncated(f.Cordoned, MaxNames, len(f.Cordoned)))
}

// uncordon returns the fix for the cordoned nodes of a fact, if it has any. The fix has no command, because only a
// person knows whether the maintenance is over.
func uncordon(f *diagnose.Fact) []fix.Fix {
	if len(f.Cordoned) == 0 {
		return nil
	}
	node := fix.Object{Kind: state.Node.Kind, Name: f.Cordoned[0]}
	text := "once the maintenance of node " + node.Name + " is over, run kubectl uncordon on it"
	return []fix.Fix{{Kind: fix.Uncordon, Actor: fix.Admin, Text: text, Object: node}}
}

// blockingTaints returns the taints behind a CauseTaint. The Cause has only the first taint of one node.
func blockingTaints(f *diagnose.Fact) []string {
	if len(f.Remedy.Taints) == 0 {
		return []string{f.Cause.Term}
	}
	return fixbuilder.TaintNames(f.Remedy.Taints)
}

func describeTaints(f *diagnose.Fact) Advice {
	names := blockingTaints(f)
	problem := "that suits it has a taint that it does not tolerate (" + bounded.JoinTruncated(names, MaxNames, len(names)) + ")"
	if !f.Limit.HasClasses() {
		return newAdvice("every node " + problem)
	}

	problem, those := fmt.Sprintf("every node in %s %s", f.Limit, problem), "those taints"
	if len(names) == 1 {
		problem, those = fmt.Sprintf("every node that it could use in %s has the taint %s", f.Limit, names[0]), "that taint"
	}

	// A reserved node without the taint of its reservation would be open to every namespace.
	text := "provide a node without " + those + " in the class"
	switch {
	case slices.ContainsFunc(f.Remedy.Taints, func(t corev1.Taint) bool { return taints.IsReservedWith(t, f.Limit.Classes) }):
		return newAdvice(problem) // a new node of the class would be reserved too
	case f.Remedy.HasReservingTaint:
		text = "give the class a node that no other class reserves"
	}
	return newAdvice(problem, fix.Fix{Kind: fix.AddNodes, Actor: fix.Admin, Text: text})
}

// describeReservedDevice returns the clause that names the class which reserves a device of the Pod, or "".
func describeReservedDevice(f *diagnose.Fact) string {
	reserved := f.Remedy.Device
	if reserved == nil {
		return ""
	}
	text := fmt.Sprintf("; class %q has reserved the nodes with %s", reserved.Class, reserved.Name)
	if !reserved.MayName {
		text += " for other namespaces"
	}
	return text
}

// describeTaintedResource explains a Pod that requests a resource which only tainted nodes have. It offers no fix.
// Such a taint usually reserves the nodes, so a toleration must come from a class that findFixes has tried.
func describeTaintedResource(f *diagnose.Fact) Advice {
	nodes := "every node"
	if f.Limit.HasClasses() {
		nodes += " in " + f.Limit.String()
	}

	names := bounded.JoinTruncated(f.Cause.Taints, MaxNames, len(f.Cause.Taints))
	return newAdvice(fmt.Sprintf("%s with the %s that it requests has a taint that it does not tolerate (%s)", nodes, f.Cause.Term, names))
}

// describeWithoutClass explains a Pod that has no class and finds no node.
func describeWithoutClass(r restart.Prediction) Advice {
	reason := r.Failure.Reason.Summary()
	switch {
	case r.Failure.Cause.Kind == restart.CauseSelector:
		return newAdvice("no node matches its " + r.Failure.Cause.Term)
	case r.Displaced:
		return newAdvice("no node fits after other workloads have restarted: " + reason)
	}
	return newAdvice("no node fits: " + reason)
}

// describePendingAnyway explains a Pending Pod that would find no node without its class either.
func (a *adviser) describePendingAnyway(f *diagnose.Fact) Advice {
	failure := f.Restart.Failure
	v := f.Item.Review.Verdict
	violatesClass := v.HasViolation() && len(v.Violations) > 0

	// The scheduler's reason is that of one node. For a selector, that node may be outside the class, and lack its labels.
	reason := bounded.Shorten(failure.Reason.Summary(), 256)
	other := failure.ReasonWithoutClass
	hasOtherObstacle := other != nil && other.Stage != failure.Reason.Stage
	switch {
	case len(f.Cordoned) > 0:
		reason = describeCordon(f)
	case failure.Cause.Kind != restart.CauseSelector:
	case hasOtherObstacle && !violatesClass: // nodes outside the class match it
		reason = fmt.Sprintf("no node in %s matches its %s", f.Limit, failure.Cause.Term)
	default:
		reason = describeWithoutClass(f.Restart).Problem
	}
	if failure.Cause.Kind != restart.CauseVolume {
		reason += describeVolumeLimit(f)
	}

	// A Pod that violates its class has not received it, so its failure without the class proves nothing.
	if violatesClass {
		advice := newAdvice("Pending: " + reason + describeReservedDevice(f) + "; " + OfVerdict(v).Problem)
		if failure.Cause.Kind == restart.CauseSelector {
			advice.Fixes = a.proposeForVerdict(f.Item)
		}
		return withAutoscalerNote(advice, f)
	}
	problem := "Pending, but not because of its class: " + reason

	// The first obstacle on the nodes of the class, such as a taint, can hide one that the other nodes have too.
	if hasOtherObstacle {
		problem += "; without the class: " + bounded.Shorten(other.Summary(), 256)
	}
	return withAutoscalerNote(newAdvice(problem+describeReservedDevice(f)), f)
}

// describeStaleInjection explains a Pending Pod that only has to be replaced. A Pod without a record may be older than
// its class, or may have been admitted while the server was down.
func (a *adviser) describeStaleInjection(it *admit.Item) string {
	if affinityclass.RecordedInjection(it.PodAnnotations()) == nil || a.GainsByTolerations(it) {
		return "Pending: it was admitted without the tolerations that its replacement gets"
	}
	return "Pending: an earlier injection keeps it off nodes that its replacement may use"
}

// describeSymptom returns the clause that comes before the cause.
func describeSymptom(f *diagnose.Fact) string {
	switch {
	case f.Kind == diagnose.CannotMove:
		return "it cannot be restarted to move it, with or without its class"
	case f.Kind == diagnose.CannotStart:
		return "it could not start a Pod, with or without its class"
	case f.Kind == diagnose.CannotRestart:
		return "it could not restart, whatever its class"
	case f.Kind == diagnose.NextRolloutStalls:
		return "its Pods run, but it could not restart"
	case f.Kind == diagnose.Queued:
		return "it is queued"
	case f.IsRejection():
		return "it could not start a new Pod"
	case f.Observed:
		return "Pending"
	case f.Restart.Failure != nil && f.Restart.Failure.NoDaemonNodes:
		return "it runs on no node"
	}
	return "a new Pod would stay Pending"
}

// OfPreemption explains a restart that has Victims.
func OfPreemption(it *admit.Item, r restart.Prediction) Advice {
	verb := "would"
	if r.Doubt != "" || r.RoomDoubt != "" {
		verb = "may"
	}
	problem := fmt.Sprintf("to make room for a new Pod, the scheduler %s evict Pods of a lower priority, such as %s", verb, describeObjects(r.Victims))
	return newAdvice(problem, addCapacity(it, nil))
}

// OfDoubt explains a restart whose outcome could not be determined.
func OfDoubt(doubt string) Advice {
	return newAdvice("could not determine whether a new Pod would be scheduled (" + doubt + ")")
}
