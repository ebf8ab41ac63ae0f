package advise

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
)

// This file says why a Pod finds no node, or may find none. no_node.go chooses the fixes.

// describeObstacle describes a fact that has a Cause, such as a result of Diagnosis.Obstacle. The Advice has no fixes.
func describeObstacle(d *diagnose.Diagnosis, f *diagnose.Fact) Advice {
	advice := Advice{Cause: causeOfNoNode(f.Cause)}
	switch {
	case f.Cause.IsRejection():
		advice.Problem = describeRejectedPod(f.Cause)
		return advice
	case f.Kind == diagnose.VolumeUnreachable:
		advice.Problem = fix.Clauses(describeUnreachableVolume(d, f), describeRefusal(f.Growth))
		return advice
	case f.Remedy.Withheld:
		advice.Quotes = OfVerdict(f.Item.Replacement.Review.NextVerdict).Key()
	case f.Cause.IsFromScheduler:
		advice.Quotes = FromScheduler
	}

	cause := describeWithheld(f)
	if cause == "" {
		cause = describeFilter(f)
		if device := f.Remedy.Device; device != nil && device.Name == f.Cause.Term { // the reservation says it all
			cause = "it requests " + device.Name
		}
		cause = fix.Clauses(cause, describeReservedDevice(f))
	}
	advice.Problem = fix.Clauses(cause, describeVolumeLimit(f, f.Cause), describeRefusal(f.Growth))
	return advice
}

// describeRejectedPod describes a rejection by a quota or another built-in admission plugin.
func describeRejectedPod(c *restart.Cause) string {
	switch {
	case c.Kind == restart.CauseAdmission:
		return "the API server would reject a new Pod (" + c.Term + ")"
	case len(c.Rivals) > 0 && c.Term != "":
		const format = "a ResourceQuota has no room both for it and for %s, which also restarts (%s); the order decides which of them cannot create a Pod"
		return fmt.Sprintf(format, describeObjects(c.Rivals), c.Detail)
	}
	return "a ResourceQuota would reject a new Pod (" + c.Detail + ")"
}

// describeUnreachableVolume describes a volume that no node of a class can reach.
func describeUnreachableVolume(d *diagnose.Diagnosis, f *diagnose.Fact) string {
	if isEmptyForGood(d, f) {
		return fmt.Sprintf("there is no node in %s, so none can reach the volume of claim %s in %s", f.Limit, f.Volume.Claim, f.Volume.Location)
	}
	return f.Volume.String()
}

// isEmptyForGood reports whether the class of a fact has no node, and no autoscaler may add one. Such a class reaches no
// volume at all, so the class is then the cause.
func isEmptyForGood(d *diagnose.Diagnosis, f *diagnose.Fact) bool {
	mayGetNode := func(class *affinityclass.Class) bool { return d.GrowthOfClass(class).Expected }
	return d.Cluster.LacksNodes(f.Limit) && !slices.ContainsFunc(f.Limit.Classes, mayGetNode)
}

// describeWithheld says what the policy withholds or has taken away. It returns "" if the scheduler's reason and the
// Pod's class explain the failure.
func describeWithheld(f *diagnose.Fact) string {
	remedy := f.Remedy
	switch {
	case remedy.Excluded:
		return fmt.Sprintf("it is kept off the reserved nodes of class %q, and no other node suits it", remedy.Forbidden.Name())
	case remedy.Withheld:
		return "it needs its class to get a node, but " + OfVerdict(f.Item.Replacement.Review.NextVerdict).Problem
	case !remedy.ByPolicy || f.Limit.HasClasses():
		return ""
	case remedy.LostTaint != "":
		return "it no longer gets the toleration of " + remedy.LostTaint + " that was injected into its earlier Pods"
	case remedy.Forbidden != nil:
		return fmt.Sprintf("it needs the nodes of class %q, which its namespace may not use", remedy.Forbidden.Name())
	case len(remedy.Classes) > 0:
		return fmt.Sprintf("it needs the nodes of class %q, and does not get the tolerations of that class", remedy.Classes[0].Name())
	}
	return ""
}

func describeVolumeLimit(f *diagnose.Fact, c *restart.Cause) string {
	if f.Claim == "" || c.Kind == restart.CauseVolume {
		return ""
	}
	return "the volume of its claim " + f.Claim + " rules out other nodes"
}

// describeFilter describes the filter that rejects the nodes.
func describeFilter(f *diagnose.Fact) string {
	c, limit := f.Cause, f.Limit
	switch {
	case len(c.Rivals) > 0:
		return describeRivals(f)
	case c.LacksDriver:
		return fmt.Sprintf("its volume cannot be mounted on any node that it can use (%s)", c.Detail)
	case len(c.Taints) > 0:
		return fmt.Sprintf("%s with the %s that it requests has a taint that it does not tolerate (%s)", everyNode(f), c.Term, listNames(c.Taints))
	case c.Kind == restart.CauseTaint:
		return describeTaints(f)
	case len(f.Cordoned) > 0:
		return describeCordon(f)
	case c.Kind == restart.CauseRollout:
		return describeStall(f)
	case !limit.HasClasses() && f.Restart.Failure != nil: // the texts below name the class
		return describeWithoutClass(f.Restart)
	}

	switch c.Kind {
	case restart.CauseNoNode:
		return fmt.Sprintf("there is no node in %s", limit)
	case restart.CauseSelector:
		return fmt.Sprintf("its %s excludes every node in %s", c.Term, limit)
	case restart.CauseCordon:
		return fmt.Sprintf("the nodes in %s that suit it are cordoned", limit)
	case restart.CauseVolume:
		return fmt.Sprintf("no node in %s that suits it can reach its volume (%s)", limit, c.Detail)
	case restart.CauseSpread:
		return fmt.Sprintf("the nodes in %s cannot satisfy its spread over %s", limit, c.Term)
	case restart.CauseAntiAffinity:
		return fmt.Sprintf("%s has too few nodes for its Pod anti-affinity", limit)
	case restart.CauseCapacity:
		return fmt.Sprintf("the nodes in %s are full (%s)", limit, c.Detail)
	case restart.CauseResource:
		return fmt.Sprintf("no node in %s has the %s that it requests", limit, c.Term)
	}
	return fmt.Sprintf("no node in %s fits (%s)", limit, c.Detail)
}

// describeRivals describes a failure that other workloads cause, because they restart too and compete for the same nodes.
func describeRivals(f *diagnose.Fact) string {
	c, rivals := f.Cause, describeObjects(f.Cause.Rivals)
	switch {
	case c.Kind == restart.CauseRollout:
		return fmt.Sprintf("its rollouts would stall, because the new Pods of %s leave no room for its next Pod (%s)", rivals, c.Detail)
	case c.Kind == restart.CauseAffinity && !f.IsShortage():
		return fmt.Sprintf("its affinity to other Pods leaves it no node after the restart of %s (%s)", rivals, c.Detail)
	}
	return fmt.Sprintf("its nodes have no room both for it and for %s, which also restarts (%s); the order decides which of them stays Pending", rivals, c.Detail)
}

func describeStall(f *diagnose.Fact) string {
	switch {
	case f.Cause.VolumeInUse:
		return fmt.Sprintf("its rollout would stall, because an old Pod keeps its volume until a new one is ready (%s)", f.Cause.Detail)
	case hasSeveralControllers(f.Item):
		return fmt.Sprintf("it does not fit until other Pods of its owner are replaced (%s)", f.Cause.Detail)
	}
	return fmt.Sprintf("its rollout would stall, because a new Pod does not fit while the old ones run (%s)", f.Cause.Detail)
}

func hasSeveralControllers(it *admit.Item) bool {
	return slices.ContainsFunc(it.Workload.Items, func(other *admit.Item) bool { return !sharesController(it, other) })
}

func everyNode(f *diagnose.Fact) string {
	if f.Limit.HasClasses() {
		return "every node in " + f.Limit.String()
	}
	return "every node"
}

func listNames(names []string) string { return bounded.JoinTruncated(names, MaxNames, len(names)) }

// describeCordon names the cordoned nodes of a fact. It must have one.
func describeCordon(f *diagnose.Fact) string {
	return fmt.Sprintf("%s that suits it is cordoned (%s)", everyNode(f), listNames(f.Cordoned))
}

func describeTaints(f *diagnose.Fact) string {
	names := fixbuilder.TaintNames(f.Remedy.Taints)
	if len(names) == 0 { // the Cause has only the first taint of one node
		names = []string{f.Cause.Term}
	}
	if len(names) == 1 && f.Limit.HasClasses() {
		return fmt.Sprintf("every node that it could use in %s has the taint %s", f.Limit, names[0])
	}
	return fmt.Sprintf("%s that suits it has a taint that it does not tolerate (%s)", everyNode(f), listNames(names))
}

// describeReservedDevice returns the clause that names the class which reserves a device of the Pod, or "".
func describeReservedDevice(f *diagnose.Fact) string {
	reserved := f.Remedy.Device
	if reserved == nil {
		return ""
	}
	text := fmt.Sprintf("class %q has reserved the nodes with %s", reserved.Class, reserved.Name)
	if !reserved.MayName {
		text += " for other namespaces"
	}
	return text
}

// describeWithoutClass explains a Pod that has no class and finds no node.
func describeWithoutClass(r restart.Prediction) string {
	reason := r.Failure.Reason.Summary()
	switch {
	case r.Failure.Cause.Kind == restart.CauseSelector:
		return "no node matches its " + r.Failure.Cause.Term
	case r.Displaced:
		return "no node fits after other workloads have restarted: " + reason
	}
	return "no node fits: " + reason
}

// describePendingAnyway explains a Pending Pod that would find no node without its class either.
func describePendingAnyway(f *diagnose.Fact) Advice {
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
		reason = describeWithoutClass(f.Restart)
	}

	advice := Advice{Cause: causeOfNoNode(failure.Cause)}
	advice.Cause.Reason = diagnose.ReasonPendingAnyway
	symptom := "Pending, but not because of its class: "
	var withoutClass, violation string
	switch {
	case violatesClass: // it has not received its class, so its failure without the class proves nothing
		symptom, violation, advice.Quotes = "Pending: ", OfVerdict(v).Problem, OfVerdict(v).Key()
	case hasOtherObstacle: // the first obstacle on the nodes of the class, such as a taint, can hide one that all nodes have
		withoutClass = "without the class: " + bounded.Shorten(other.Summary(), 256)
	}
	advice.Problem = symptom + fix.Clauses(reason, describeVolumeLimit(f, failure.Cause), withoutClass, describeReservedDevice(f), violation, describeRefusal(f.Growth))
	return advice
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
	case wantsNoPods(f):
		return "it runs on no node"
	}
	return "a new Pod would stay Pending"
}

// wantsNoPods reports whether a fact is about a DaemonSet that selects no node.
func wantsNoPods(f *diagnose.Fact) bool {
	return f.Restart.Failure != nil && f.Restart.Failure.NoDaemonNodes
}

// ofCapacity explains a result of Diagnosis.CapacityWarning.
func ofCapacity(f *diagnose.Fact) Advice {
	switch f.Kind {
	case diagnose.AwaitsAutoscaler:
		return newAdvice(describeScaling(f))
	case diagnose.PreemptsForNow:
		return OfPreemption(f.Item, f.Limit, f.Restart)
	}
	return newAdvice("a new Pod may find no room (" + f.Restart.RoomDoubt + ")")
}

// OfPreemption explains a restart that has Victims.
func OfPreemption(it *admit.Item, limit nodelimit.Limit, r restart.Prediction) Advice {
	verb := "would"
	if cmp.Or(r.Doubt, r.RoomDoubt) != "" {
		verb = "may"
	}
	problem := fmt.Sprintf("to make room for a new Pod, the scheduler %s evict Pods of a lower priority, such as %s", verb, describeObjects(r.Victims))
	return newAdvice(problem, makeRoom(&diagnose.Fact{Item: it, Limit: limit}))
}

// OfUnknownRestart explains a prediction that has a Doubt.
func OfUnknownRestart(r restart.Prediction) Advice {
	if r.ImmediateClaim == "" {
		return OfDoubt(r.Doubt)
	}
	return OfDoubt(r.Doubt).withFixes(correct("give claim " + r.ImmediateClaim + " a StorageClass with WaitForFirstConsumer, or create it first and check again once it is bound"))
}

// OfDoubt explains why it could not be determined whether a Pod finds a node.
func OfDoubt(doubt string) Advice {
	return newAdvice("could not determine whether a new Pod would be scheduled (" + doubt + ")")
}
