package advise

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file turns the cause of a Pod without a node into fixes. Start at fixesForNoNode.

// fixesForNoNode proposes the changes for a Pod or template that finds no node. offer sorts them.
func (a *adviser) fixesForNoNode(fact *diagnose.Fact) []fix.Fix {
	f := new(*fact)
	if f.Cause == nil { // the fact does not blame the class
		f.Cause = f.Restart.Failure.Cause
	}

	// 1. No trial is possible, or other nodes would not help.
	if f.Cause.IsRejection() || f.Cause.LacksDriver {
		return untriedFixes(f)
	}
	if f.Restart.Failure == nil || !f.Item.HasNextPod() {
		return slices.Concat(a.addNodeInZone(f), a.fixesForCause(f))
	}

	// 2. The Pod needs nodes that it may not use. Until a person has chosen between the grant and other nodes, it is not
	// known which nodes are to be repaired.
	source := f.Item.TemplateOrSelf()
	if f.Remedy.Excluded {
		return a.leaveOrGrant(f, f.Remedy.Forbidden)
	}
	if nodes := f.Item.DaemonNodes; wantsNoPods(f) && nodes != nil && nodes.Gained > 0 {
		rollOut := fix.Fix{Kind: fix.Recreate, Actor: fix.User, Object: fixObject(f.Item.Workload.Object),
			Text: "roll out the DaemonSet again, so that its template gets the current policy"}
		return []fix.Fix{rollOut.WithRisk(fixbuilder.RestartsDaemonSet)}
	}
	if hasForbiddenClass(a.Cluster, source) {
		return a.fixesForPendingViolator(source, source.Review.NextVerdict)
	}
	if f.Remedy.Device != nil && f.Remedy.Forbidden != nil {
		return a.leaveOrGrant(f, f.Remedy.Forbidden)
	}

	// 3. The Pod violates its class, and so has not received it.
	s := a.newSearch(f, source)
	choice := s.nameOneOf(f.Remedy.Classes)
	if repairs := a.repairViolation(f, source); repairs != nil {
		return slices.Concat(repairs, choice)
	}

	// 4. Remove the cause.
	var others []fix.Fix
	if f.Remedy.LostTaint != "" {
		others = s.tolerate()
	}
	if others == nil {
		others = a.fixesForCause(f)
	}
	if hasKind(others, fix.ChooseClass) {
		choice = nil // the search has found the classes already
	} else if choice == nil {
		others = slices.Concat(others, s.chooseFullClass())
	}

	// 5. A misspelling and a lost zone are more specific than the cause. A pool that is closed to the Pod comes last.
	found := slices.Concat(s.correctSelector(), a.addNodeInZone(f), choice, others)
	if f.Remedy.Forbidden != nil {
		return slices.Concat(found, a.leaveOrGrant(f, f.Remedy.Forbidden))
	}

	// The server's reports name no other pool, because tenants read them.
	if reserver := s.reserverOfAll(); reserver != nil && len(f.Remedy.Classes) == 0 && !a.Cluster.InServer {
		return slices.Concat(found, a.leaveOrGrant(f, reserver))
	}
	return found
}

// fixesForCause proposes the changes that remove the Cause of a fact: those that a search has tried, those that take
// away a default class, and the untried ones.
func (a *adviser) fixesForCause(f *diagnose.Fact) []fix.Fix {
	// A class without nodes reaches no volume, so to move the data would not help.
	if f.Cause.Kind == restart.CauseNoNode || f.Kind == diagnose.VolumeUnreachable && isEmptyForGood(a.Diagnosis, f) {
		return []fix.Fix{fillClass(f.Limit, f.Growth, a.Cluster.Nodes(), a.MissingZone(f))}
	}

	var found []fix.Fix
	if a.canSearch(f) {
		found = a.newSearch(f, f.Item.TemplateOrSelf()).byCause()
	}
	if len(found) > 0 && !needsDecision(found[0].Kind) { // it gives up nothing, so it needs no alternative
		return found
	}
	if !hasKind(found, fix.ChooseClass) {
		found = append(found, a.leaveDefault(f)...)
	}

	if a.rulesOutNewNodes(f, found) {
		return found
	}
	if a.isBlockedByDaemonSet(f) { // a new node would have such a Pod too
		return slices.Concat(found, without(untriedFixes(f), fix.AddNodes))
	}
	return slices.Concat(found, untriedFixes(f))
}

// rulesOutNewNodes reports whether the untried fixes would be wrong for a fact. found has its other fixes.
func (a *adviser) rulesOutNewNodes(f *diagnose.Fact, found []fix.Fix) bool {
	hasOtherClass := hasKind(found, fix.ChooseClass) || hasKind(found, fix.CreateClass) || len(f.Remedy.Classes) > 0
	switch f.Cause.Kind {
	// To add another kind of node, such as one with a GPU or another architecture, would change what the class means to
	// all its workloads. No node at all can match constraints that contradict the class.
	case restart.CauseSelector:
		return hasOtherClass || f.Item.HasComplaint()
	case restart.CauseResource:
		return hasOtherClass
	case restart.CauseTaint: // another node of the pool that it asks for would have the taint too
		return a.canSearch(f) && (len(f.Remedy.Suitable) > 0 || a.newSearch(f, f.Item.TemplateOrSelf()).reserverOfAll() != nil)
	}
	return f.Kind == diagnose.VolumeUnreachable && a.Cluster.LacksNodes(f.Limit) // it is scaled to zero, and a new node would not reach the volume either
}

// isBlockedByDaemonSet reports whether the Pod of a DaemonSet is in the way, with a host port or an anti-affinity.
func (a *adviser) isBlockedByDaemonSet(f *diagnose.Fact) bool {
	failure := f.Restart.Failure
	if failure == nil || failure.Reason == nil || failure.Reason.Blocking.Name == "" {
		return false
	}
	blocking := inventory.PodObject(failure.Reason.Blocking.Namespace, failure.Reason.Blocking.Name)
	return slices.ContainsFunc(a.Items, func(it *admit.Item) bool { return it.Object == blocking && it.IsDaemonPod() })
}

// canSearch reports whether the simulation can reproduce the failure of a fact, and an edit of the constraints could end it.
func (a *adviser) canSearch(f *diagnose.Fact) bool {
	if f.Item.Workload == nil { // only its volumes are checked (see admit.Storage), so there is nothing to edit
		return false
	}

	canSimulate := f.Item.TemplateOrSelf().HasFullSpec() && a.Cluster.UnreadNodes() == nil
	// A volume outside the class is found without a simulation, so it has no Failure.
	modelShowsFault := f.Restart.Failure != nil || f.Cause.Kind == restart.CauseVolume
	// If an old Pod holds the volume that a new Pod needs, only the update strategy Recreate helps.
	needsRecreate := f.Cause.Kind == restart.CauseRollout && f.Cause.VolumeInUse
	return canSimulate && modelShowsFault && !needsRecreate
}

// hasDefaultClass reports whether a Pod or template has a class that nobody named for it.
func hasDefaultClass(it *admit.Item) bool {
	facts := it.Current().Facts()
	if facts.DefaultClass {
		return true
	}

	// Its release may have got a default class. With a second class, somebody has named that one for the Pod.
	return len(facts.Classes) == 1 && fixbuilder.HasDefaultClass(facts.Release)
}

// leaveDefault returns the fixes that take a default class away from a workload, if that class lacks the nodes
// which the workload's constraints, volumes or requests need. Otherwise it returns nil.
func (a *adviser) leaveDefault(f *diagnose.Fact) []fix.Fix {
	failsWithoutClass := f.Restart.Failure != nil && f.Restart.Failure.Blame == restart.BlameOther
	if !f.Cause.LacksSuitableNodes() || failsWithoutClass || !hasDefaultClass(f.Item) {
		return nil
	}

	// A restricted namespace limits a Pod to its allowed classes even without a default, so only another allowed class can
	// help. The search has tried those, except for a default that comes from a release.
	namespace := f.Item.Object.Namespace
	comesFromRelease := !f.Item.Current().Facts().DefaultClass // the other case of hasDefaultClass
	nsPolicy := a.Cluster.State.Policy().NamespacePolicy(namespace)
	hasUntriedClasses := comesFromRelease && len(nsPolicy.Allowed) > 1
	if !nsPolicy.Restricted || hasUntriedClasses {
		return fixbuilder.LeaveDefault(namespace, comesFromRelease, targetOf(a.Cluster, f.Item).thenReplacePending)
	}
	return nil
}

// hasForbiddenClass reports whether a Pod or template violates the policy with a class that its namespace may not use.
func hasForbiddenClass(c *inventory.Cluster, it *admit.Item) bool {
	policies := c.Policy()
	nsPolicy := policies.NamespacePolicy(it.Object.Namespace)
	isForbidden := func(class *affinityclass.Class) bool { return !classref.MayName(nsPolicy, class) }
	return it.HasComplaint() && slices.ContainsFunc(policies.ExistingClasses(it.NextFacts().Classes), isForbidden)
}

// fixesForPendingViolator returns the fixes of a verdict, each with the step that replaces the Pending Pods.
func (a *adviser) fixesForPendingViolator(it *admit.Item, v *review.Verdict) (fixes []fix.Fix) {
	for _, f := range OfVerdict(v).Fixes {
		fixes = append(fixes, targetOf(a.Cluster, it).thenReplacePending(f))
	}
	return fixes
}

// addNodeInZone returns the fix for a Pod whose class has no node with the zone label of its volumes, or nil.
func (a *adviser) addNodeInZone(f *diagnose.Fact) []fix.Fix {
	zone := a.MissingZone(f)
	if zone == "" || a.Cluster.LacksNodes(f.Limit) { // the advice for an empty class names the zone
		return nil
	}
	if driver := a.DriverBehindZone(f, zone); driver != "" {
		return []fix.Fix{RunDriver(driver, "on a node that it can use in the zone of its volume")}
	}
	return []fix.Fix{addNode(f, "a node with "+zone)}
}

// repairViolation returns the fix for the violation with which a Pod is admitted, if that gives the Pod a node.
func (a *adviser) repairViolation(f *diagnose.Fact, source *admit.Item) []fix.Fix {
	if !source.HasComplaint() {
		return nil
	}

	w := targetOf(a.Cluster, source)
	for _, proposed := range source.Review.NextVerdict.Fixes {
		patch, understood := splitPatch(proposed.Patch, w.editable().Template)
		canTry := proposed.Patch != "" && understood && proposed.Object == fixObject(w.Object)
		switch {
		case canTry && a.tryPatch(w, patch) == restart.Pending:
			continue
		case canTry && patch.editsPods() && !w.isPod(): // offerPatch adds the further steps
			return []fix.Fix{proposed}
		case canTry:
			proposed.Patch = "" // it would leave the Pending Pods as they are
			return []fix.Fix{w.thenReplacePending(proposed)}
		case proposed.Kind == fix.ChooseClass: // the trials know better which classes help
			if len(f.Remedy.Classes) > 0 {
				return nil
			}
		case f.Remedy.Withheld:
			return []fix.Fix{w.thenReplacePending(proposed)}
		}
	}
	return nil
}

// leaveOrGrant returns the two ways of the server's denial, for a Pod that needs the nodes of a class which it may not
// use. The first way is missing if only a volume ties the Pod to those nodes.
func (a *adviser) leaveOrGrant(f *diagnose.Fact, class *affinityclass.Class) (fixes []fix.Fix) {
	source := f.Item.TemplateOrSelf()
	w, own := targetOf(a.Cluster, source), ownPod(source)

	// 1. Stop asking for the pool.
	var requests, devices []string
	selects := constraints.NewMatcher(own)
	others := slices.DeleteFunc(slices.Clone(a.Cluster.Nodes()), func(node *corev1.Node) bool { return class.Has(node) || !f.Limit.Has(node) })
	if len(others) > 0 && !slices.ContainsFunc(others, selects) {
		requests = append(requests, "selector")
	}
	if f.Remedy.Device != nil || f.Remedy.Excluded {
		devices = fixbuilder.DevicesOf(&f.Restart.Failure.Pod.Spec)
	}
	leave := w.editable().Edit(fixbuilder.LeavePool(requests, devices, w.editable().Path(affinityclass.NodeSelectorField)), nil)
	selectsPlatform := slices.ContainsFunc(slices.Collect(maps.Keys(own.Spec.NodeSelector)), fixbuilder.IsPlatformLabel)
	switch {
	case len(devices) == 0 && len(requests) > 0 && selectsPlatform:
		fixes = append(fixes, w.thenReplacePending(fixbuilder.DroppingPlatform(leave)))
	case len(devices)+len(requests) > 0:
		fixes = append(fixes, w.thenReplacePending(leave))
	case f.Remedy.Forbidden == nil && f.Limit.HasClasses(): // its class asks for the pool
		fixes = append(fixes, w.thenReplacePending(classref.NameAnother))
	}

	// 2. Grant it. Unless the Pod tolerates those nodes already, it must also get their tolerations.
	policies := a.Cluster.Policy()
	nsPolicy := policies.NamespacePolicy(w.Object.Namespace)
	grant := classref.Grant(w.Object.Namespace, class.Name())
	if !f.Remedy.Excluded && !nsPolicy.Allows(class.Name()) {
		grant = classref.Allow(w.Object.Namespace, class.Name(), nsPolicy)
	}
	isClusterDefault := slices.Index(policies.DefaultClasses(), class.Name()) == 0 && nsPolicy.Default == ""
	switch {
	case f.Remedy.Forbidden == nil:
		grant.Also = tolerateReserved
	case !f.Remedy.Excluded && !isClusterDefault:
		grant.Also = "name that class"
	}
	return append(fixes, w.thenReplacePending(grant))
}
