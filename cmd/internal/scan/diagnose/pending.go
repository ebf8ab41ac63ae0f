package diagnose

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
)

// This file finds the Pods that are Pending, or would be if they were created again. It has three checks:
// checkRestart reports the result of the simulation, checkClassNodes a class without nodes, and
// checkUnexplainedPending a Pod that is Pending in the cluster although the simulation does not show why.
//
// An admit.Item is an existing Pod or a Pod template. Its limit is the set of nodes that the policy allows it.
// A Doubt says why the simulation has no result. Injection is the mutating webhook adding a class's constraints to a Pod.
//
// d.Restarts.Of returns the result of the simulation. d.RestartOf returns the same, without a Doubt that the server's
// own reports leave out.

// Obstacle returns what keeps the new Pod of a Pod or template from a node, whether or not the policy is the
// cause. Its Kind is VolumeUnreachable, EmptyClass, AwaitsAutoscaler or NoFit, and None if there is none.
func (d *Diagnosis) Obstacle(it *admit.Item) Fact {
	limit := d.LimitOf(it)
	result := d.Restarts.Of(it)
	// An unreachable volume takes precedence over the simulation. d.Stranded is filled by checkVolumes, so Obstacle
	// is complete only after the Pods and templates have been checked.
	if conflict := d.Stranded[it.Object]; conflict != nil && !staysOutside(it, result) {
		return volumeFact(d, it, limit, conflict)
	}

	growth := d.growth[it]
	if growth.Expected {
		return Fact{Kind: AwaitsAutoscaler, Item: it, Limit: limit, Restart: result, Remedy: d.remedies[it], Growth: growth}
	}
	if result.Failure != nil {
		return noFitFact(d, it, result, growth)
	}

	// Even without a simulation, no Pod fits in a class that has no nodes.
	isUnsimulated := !it.HasNextPod() && it.Governed && !it.IsIdle()
	if isUnsimulated {
		return findEmptyClass(d, it, limit)
	}
	return Fact{}
}

// noFitFact describes the result of a simulation, which must have a Failure.
func noFitFact(d *Diagnosis, it *admit.Item, result restart.Prediction, growth Growth) Fact {
	limit, failure := d.LimitOf(it), result.Failure
	f := Fact{Kind: NoFit, Item: it, Limit: limit, Restart: result, Cause: failure.Cause, Remedy: d.remedies[it], Growth: growth}
	f.Observed = it.IsUnschedulable()
	f.HasPinnedVolume = failure.Cause.Kind == restart.CauseVolume && hasPinnedVolume(d, failure.Pod)
	f.Claim = limitingClaim(d, failure.Pod)
	f.Cordoned = findCordoned(d, failure, limit)
	return f
}

// checkRestart reports a Pod or template whose new Pod would not fit, would preempt others, or may not fit.
func checkRestart(d *Diagnosis, it *admit.Item) {
	result := d.RestartOf(it)
	isSafe := result.Failure == nil && result.Victims == nil && result.Doubt == "" && result.RoomDoubt == ""
	if isSafe || d.Cluster.IsExcluded(it.Object.Namespace) {
		return
	}

	// The policy can be the cause of a failure through the Pod's own class, through other workloads that move
	// into theirs, or through something that it withholds or has taken away.
	hasClass := d.LimitOf(it).HasClasses()
	policyMayBeCause := hasClass || result.Displaced || d.remedies[it].ByPolicy
	if result.Failure != nil && (policyMayBeCause || lacksAffinityTarget(it.Workload, result.Failure)) {
		checkFailure(d, it)
	}

	// An adoption, which moves a namespace to deny mode, can also move a Pod without a class, for example to a
	// preferred default.
	if result.Victims != nil && (hasClass || d.Cluster.Adoption) {
		d.add(Fact{Kind: d.KindOfPreemption(it), Item: it, Restart: result})
	} else if result.RoomDoubt != "" && doubtNeedsFinding(d, it) {
		d.add(Fact{Kind: RoomInDoubt, Item: it, Restart: result})
	}

	if result.Doubt != "" && doubtNeedsFinding(d, it) {
		kind := InDoubt
		if !it.Workload.HasPods() {
			kind = InDoubtWhileIdle
		}
		d.add(Fact{Kind: kind, Item: it, Restart: result})
	}
}

// doubtNeedsFinding reports whether an unknown restart result of a Pod or template is worth a finding.
func doubtNeedsFinding(d *Diagnosis, it *admit.Item) bool {
	isKnownToBePending := d.IsStranded(it) || it.IsUnschedulable()
	if isKnownToBePending {
		return false
	}

	hasClass := d.LimitOf(it).HasClasses()
	if d.Cluster.Adoption {
		isRunning := it.IsScheduled() // the adoption restarts it, even if it has no class
		return hasClass || isRunning
	}

	// A Pod needs no class of its own if it is in doubt only because other workloads move into theirs.
	mayBeCausedByPolicy := hasClass || d.RestartOf(it).Displaced

	// Unread Pods are reported once for the whole scan.
	return mayBeCausedByPolicy && d.Cluster.State.Unread("", state.Pod) == nil
}

// checkFailure reports a Pod or template whose new Pod finds no node.
func checkFailure(d *Diagnosis, it *admit.Item) {
	// Obstacle returns NoFit for any failure of the simulation that it does not explain. Choose a more specific Kind.
	f := d.Obstacle(it)

	// If an autoscaler has refused to add a node, the class counts as the cause. The simulation cannot show otherwise,
	// because it lacks the node groups outside that class. The exception is a Pod that waits for its claim, which no
	// node group helps.
	isRefusedInClass := f.Growth.IsRefused() && f.Limit.HasClasses() && !restart.ParseRejection(it.Unschedulable, f.Limit).ByClaim
	mayWait := f.IsShortage() || d.Restarts.Of(it).Failure.IsQueued
	waitsInFixedPool := mayWait && isFixedPool(f.Growth.Event, f.Limit)
	switch {
	case f.Kind != NoFit: // it is specific already
	case isRefusedInClass && f.Growth.IfRecreated:
		f = recreationFact(d, it)
	case !isRefusedInClass, waitsInFixedPool:
		f.Kind = kindOfFailure(it, f.Restart.Failure, f.Remedy)
	}
	if f.Kind == PendingWithoutClass {
		f.Cause = nil // a Cause is about the nodes of a class
	}

	needsFinding := f.Kind != None
	reportedByCheckVolumes := f.Kind == VolumeUnreachable
	if needsFinding && !reportedByCheckVolumes {
		d.add(f)
	}
}

// kindOfFailure says what a Pod that finds no node means for the user. It returns None if it needs no finding.
func kindOfFailure(it *admit.Item, failure *restart.Failure, remedy Remedy) Kind {
	if failure.Blame == restart.BlameOther && !remedy.ByPolicy {
		return kindOfUnrelatedFailure(it, failure)
	}

	// The policy is the cause. A Pod that is Pending now gets NoFit, unless it is queued; the other cases are predictions.
	// BlameConstraint means that the Pod's author selects the class's nodes, so the policy adds nothing that fails.
	classHasNoNodes := failure.Cause.Kind == restart.CauseNoNode
	isRunning := it.IsScheduled()
	switch {
	case failure.IsQueued && it.IsPod() && !remedy.ByPolicy:
		return Queued
	case it.IsUnschedulable(), remedy.Excluded:
		return NoFit
	case classHasNoNodes && failure.Blame == restart.BlameConstraint:
		return None
	case classHasNoNodes && isRunning:
		return EmptyClassWhileRunning
	case classHasNoNodes:
		return EmptyClass
	case failure.Blame == restart.BlameConstraint:
		return OwnConstraints
	case failure.FullForNow:
		return ClassFull
	}
	return NoFit
}

// kindOfUnrelatedFailure is kindOfFailure for a Pod that would find no node without its class either.
func kindOfUnrelatedFailure(it *admit.Item, failure *restart.Failure) Kind {
	w := it.Workload
	switch {
	// The workload has all its Pods now, so the restart that moves it into its class would take it down.
	case failure.Trigger == restart.Moves && w.Pending+w.Missing == 0:
		return CannotMove
	case failure.Trigger == restart.Idle && !w.HasPods():
		return CannotStart
	case lacksAffinityTarget(w, failure):
		return CannotRestart
	// The failure is only predicted, and the policy neither causes it nor calls for the restart.
	case !it.IsUnschedulable():
		return None
	case failure.Cause.Kind == restart.CauseResource:
		return LacksResource
	case failure.Cause.Kind == restart.CauseRollout:
		return RolloutStalled
	}
	return PendingWithoutClass
}

// lacksAffinityTarget reports whether a workload has all its Pods, but its Pod affinity rules out their replacements.
// Nothing else shows that before the next restart, so it needs a finding even without a class.
func lacksAffinityTarget(w *admit.Workload, failure *restart.Failure) bool {
	isComplete := w.Pending+w.Missing == 0
	cannotReturnToNodes := failure.Trigger == restart.NeedsNodes
	failsWithoutClass := failure.Blame == restart.BlameOther
	return isComplete && cannotReturnToNodes && failsWithoutClass && failure.Cause.Kind == restart.CauseAffinity
}

// checkClassNodes reports an object whose class has no node.
func checkClassNodes(d *Diagnosis, it *admit.Item, limit nodelimit.Limit) {
	if missing := d.Cluster.UnreadNodes(); missing != nil && d.Cluster.RequireClassNodes {
		d.addGap(CheckClassNodes, missing)
	}
	if f := findEmptyClass(d, it, limit); f.Kind != None {
		d.add(f)
	}
}

// findEmptyClass returns an EmptyClass if a limit has no node, and no autoscaler may add one. Otherwise its result is zero.
func findEmptyClass(d *Diagnosis, it *admit.Item, limit nodelimit.Limit) Fact {
	if !d.Cluster.LacksNodes(limit) {
		return Fact{}
	}

	growth := growthFromZero(d, limit)
	if growth.Expected {
		return Fact{}
	}
	return Fact{Kind: EmptyClass, Item: it, Limit: limit, Cause: restart.NewCause(restart.CauseNoNode, limit), Growth: growth}
}

// checkUnexplainedPending reports a Pod that the scheduler rejects although the simulation finds a node for its
// replacement. Usually the replacement gets another injection. Otherwise the simulation lacks input, such as the Pods of
// other namespaces. The class is then a cause if the scheduler ruled out nodes by affinity while there are nodes
// outside the class.
func checkUnexplainedPending(d *Diagnosis, it *admit.Item) {
	isExplained := d.Restarts.Of(it).Failure != nil || d.IsStranded(it)
	if !it.IsUnschedulable() || !it.Review.Verdict.Admits() || isExplained {
		return
	}

	c := d.Cluster
	limit := d.LimitOf(it)
	isReportedEmpty := c.UnreadNodes() != nil && c.ReportsNoNodes(limit)
	limitIsEmpty := c.LacksNodes(limit) || isReportedEmpty
	if !limitIsEmpty && !it.IsReplacedByChange() && gainsByRecreation(d, it) {
		d.add(recreationFact(d, it))
		return
	}

	// The class is not the cause if a StatefulSet only keeps a Pod of an older template. Its conclusion reports that.
	if !limit.HasClasses() || it.AwaitsDeletion() && !limitIsEmpty {
		return
	}
	rejection := restart.ParseRejection(it.Unschedulable, limit)
	events := scaleUpsOf(d, it)
	nodesAreFull := !limitIsEmpty && rejection.Cause.Kind == restart.CauseCapacity
	switch {
	case rejection.ByClaim: // no node would help
		events = inventory.ScaleUps{}
	case nodesAreFull && isFixedPool(events.ClusterAutoscaler, limit):
		events.ClusterAutoscaler = nil
	}

	// Without the Nodes, only an autoscaler's decision explains the Pod.
	needsEvent := c.UnreadNodes() != nil && !limitIsEmpty
	if needsEvent && events == (inventory.ScaleUps{}) {
		d.addGap(CheckPending, c.UnreadNodes())
		return
	}
	if admit.PredatesInjection(c, &it.Request.Pod, it.Review.Verdict) {
		return // a class that the Pod has not received does not limit it
	}

	if limitIsEmpty {
		rejection.Cause = restart.NewCause(restart.CauseNoNode, limit)
	}
	growth := decideGrowth(d, &restart.Failure{Pod: podrequest.Pod(it.Request, it.FullSpec), Cause: rejection.Cause}, limit, events)
	if growth.Event != nil { // the conclusion follows the autoscaler too
		d.growth[it] = growth
	}

	isOutside := func(node *corev1.Node) bool { return !limit.Has(node) }
	switch {
	case needsEvent && growth.Event == nil:
		d.addGap(CheckPending, c.UnreadNodes())
	case growth.Expected:
		d.add(Fact{Kind: AwaitsAutoscaler, Item: it, Limit: limit, Observed: true, Growth: growth})
	case limitIsEmpty, growth.IsRefused(), rejection.ByAffinity && slices.ContainsFunc(c.Nodes(), isOutside):
		kind := NoFit
		if it.RunsToCompletion() && rejection.Cause.Kind == restart.CauseCapacity && !growth.IsRefused() {
			kind = Queued
		}
		d.add(Fact{Kind: kind, Item: it, Limit: limit, Observed: true, Growth: growth, Cause: rejection.Cause})
	}
}

// recreationFact reports a Pending Pod that only has to be replaced.
func recreationFact(d *Diagnosis, it *admit.Item) Fact {
	kind := PendingUntilRecreated
	if d.Cluster.AwaitsSettings(it.Object.Namespace) {
		kind = PendingUntilChange
	}
	return Fact{Kind: kind, Item: it, Limit: d.LimitOf(it), Observed: true}
}

// reinjectedPod returns an existing Pod with the injection of its replacement.
func reinjectedPod(it *admit.Item) *corev1.Pod {
	pod := nextpod.WithoutInjection(it.ExistingPod())
	if from := it.NextPodSource(); from.Governed {
		from.NextInjection().Apply(pod)
	}
	return pod
}

// gainsByRecreation reports whether an existing Pod would have more nodes with the injection of its replacement.
func gainsByRecreation(d *Diagnosis, it *admit.Item) bool {
	pod, reinjected := it.ExistingPod(), reinjectedPod(it)
	if it.IsSuperseded() && !it.IsDaemonPod() { // the template of a DaemonSet lacks the Pod's node
		reinjected = d.NextPodOf(it)
	}
	if constraints.Equal(pod, reinjected) {
		return false
	}

	isRelaxed := func(old corev1.TopologySpreadConstraint) bool {
		isAsStrict := func(c corev1.TopologySpreadConstraint) bool {
			return c.TopologyKey == old.TopologyKey && c.WhenUnsatisfiable == corev1.DoNotSchedule && c.MaxSkew <= old.MaxSkew
		}
		return old.WhenUnsatisfiable == corev1.DoNotSchedule && !slices.ContainsFunc(reinjected.Spec.TopologySpreadConstraints, isAsStrict)
	}
	return slices.ContainsFunc(pod.Spec.TopologySpreadConstraints, isRelaxed) || gainsNode(d, pod, reinjected)
}
