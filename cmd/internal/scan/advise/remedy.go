package advise

import (
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/repair"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file turns the results of the trials in diagnose/remedy.go into a cause and fixes.

// describeRemedy says what the policy withholds or has taken away. It returns "" if the scheduler's reason and the
// Pod's class explain the failure.
func describeRemedy(f *diagnose.Fact) string {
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

// findFixes proposes the changes for a Pod or template that finds no node. offer sorts them. fallback is the general
// advice for its cause, such as adding a node.
func (a *adviser) findFixes(f *diagnose.Fact, fallback []fix.Fix) []fix.Fix {
	if f.Cause.IsRejection() { // the Pod does not reach the scheduler, so other nodes would not help
		return fallback
	}
	if f.Restart.Failure == nil || !f.Item.HasNextPod() { // there were no trials
		return slices.Concat(a.addNodeInZone(f), a.fixesForCause(f, fallback))
	}
	if f.Remedy.Excluded {
		return a.grantFixes(f)
	}
	if nodes := f.Item.DaemonNodes; f.Restart.Failure.NoDaemonNodes && nodes != nil && nodes.Gained > 0 {
		text := "roll out the DaemonSet again, so that its template gets the current policy; " + fixbuilder.RestartsDaemonSet
		return []fix.Fix{{Kind: fix.Recreate, Actor: fix.User, Object: fixObject(f.Item.Workload.Object), Text: text}}
	}

	// Until a person has chosen between the grant and another class, it is not known which nodes are to be repaired.
	source := f.Item.TemplateOrSelf()
	if hasForbiddenClass(a.Cluster, source) {
		return a.fixesForPendingViolator(source, source.Review.NextVerdict)
	}
	if device := f.Remedy.Device; device != nil && f.Remedy.Forbidden != nil {
		w := targetOf(a.Cluster, source)
		drop := fix.Fix{Kind: fix.RemoveConstraint, Actor: fix.User, Text: "if it can run without " + device.Name + ", remove that request"}
		return append([]fix.Fix{w.editable().Edit(drop, nil)}, a.grantFixes(f)...)
	}

	search := a.newSearch(f, source)
	choice := search.NameOneOf(f.Remedy.Classes)
	if repairs := a.repairViolation(f, source); repairs != nil {
		return slices.Concat(repairs, choice)
	}

	// If the policy is not the cause, advice on taints or constraints is not ours to give. A cordon needs no judgement.
	var others []fix.Fix
	if f.Kind == diagnose.Unschedulable || f.Kind == diagnose.PendingWithoutClass {
		others = uncordon(f)
	} else {
		if f.Remedy.LostTaint != "" {
			others = search.Tolerate(f.Remedy.LostTaint)
		}
		if others == nil {
			others = a.fixesForCause(f, fallback)
		}
	}
	if hasKind(others, fix.ChooseClass) {
		choice = nil // the search has found the classes already
	} else if choice == nil {
		others = slices.Concat(others, a.chooseFullClass(f, search))
	}

	var correction []fix.Fix
	if a.mayHaveWrongSelector(f) {
		correction = search.CorrectSelector()
	}
	return slices.Concat(correction, a.addNodeInZone(f), choice, others, a.grantFixes(f))
}

// mayHaveWrongSelector reports whether a Pod fails on its own node constraints, and nothing shows that they are right.
// They are if they select a NodePool. They are also right for a workload that a predicted change does not write.
func (a *adviser) mayHaveWrongSelector(f *diagnose.Fact) bool {
	selectsNodePool := len(f.Growth.Pools) > 0 || f.Growth.PoolRefusal != nil
	isWritten := targetOf(a.Cluster, f.Item).unsaved
	return f.Restart.Failure.Cause.Kind == restart.CauseSelector && !selectsNodePool && (a.Cluster.Change == nil || isWritten)
}

// chooseFullClass returns the fix for Pods that no node suits, if the classes that they need have no room for all of them
// now. Without such a class, they would not start even after room is freed.
func (a *adviser) chooseFullClass(f *diagnose.Fact, search *repair.Search) []fix.Fix {
	w := f.Item.Workload
	classes := slices.DeleteFunc(slices.Clone(f.Remedy.Suitable), func(class *affinityclass.Class) bool {
		return !a.knowsVolumes(w) || a.strandsVolume(w, nodelimit.Limit{Classes: []*affinityclass.Class{class}})
	})
	if len(classes) == 0 || f.Remedy.Forbidden != nil {
		return nil
	}

	fixes := search.Choose(classes)
	for i := range fixes {
		fixes[i].Text += "; some Pods may then still have to wait for room"
	}
	return fixes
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
		text := "run the node plugin of " + driver + " on a node that it can use in the zone of its volume; " + checkNodePlugin
		return []fix.Fix{{Kind: fix.Correct, Actor: fix.Admin, Text: text}}
	}

	text := "add a node with " + zone
	if f.Limit.HasClasses() {
		text += " to " + f.Limit.String()
	}
	return []fix.Fix{{Kind: fix.AddNodes, Actor: fix.Admin, Text: text}}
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

// grantFixes returns the fix that lets the namespace use the forbidden class of a Remedy, if it has one.
func (a *adviser) grantFixes(f *diagnose.Fact) []fix.Fix {
	remedy := f.Remedy
	if remedy.Forbidden == nil {
		return nil
	}

	namespace, class := f.Item.Object.Namespace, remedy.Forbidden.Name()
	nsPolicy := a.Cluster.State.Policy().NamespacePolicy(namespace)
	grant := classref.Grant(namespace, class)
	if !remedy.Excluded && !nsPolicy.Allows(class) {
		grant = classref.Allow(namespace, class, nsPolicy)
	}

	isClusterDefault := slices.Index(a.Cluster.State.Policy().DefaultClasses(), class) == 0 && nsPolicy.Default == ""
	if !remedy.Excluded && !isClusterDefault {
		grant.Text += ", and name that class"
	}
	return []fix.Fix{targetOf(a.Cluster, f.Item).thenReplacePending(grant)}
}
