package admit

import (
	"cmp"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file groups the Items of a scan, which are its Pods and templates, by workload. Run (admit.go) calls
// groupByWorkload once, and then linkReplacements and admitOutdatedPods for each workload.

// groupByWorkload creates the Workloads, and returns them by key.
func groupByWorkload(r *Admission) map[owners.Key]*Workload {
	byKey := map[owners.Key]*Workload{}
	hasDeniedTemplate := map[owners.Key]bool{}
	for _, it := range r.Items {
		key, object, owner := identifyWorkload(r.Inventory, it)
		w := byKey[key]
		if w == nil {
			// Idle starts as true, and w.add clears it at the first Item that is not idle.
			w = &Workload{Object: object, Kind: inventory.KeyOf(object).GroupKind, Owner: owner, Idle: true}
			byKey[key] = w
			r.Workloads = append(r.Workloads, w)
		}

		v := it.Review.Verdict
		it.Workload = w
		w.Release = cmp.Or(w.Release, v.Facts.Release)
		w.Missing = max(w.Missing, it.Missing())

		// A controlled template, such as that of a ReplicaSet, is listed only if it is denied and the denial is new.
		// A denial is not new if the top-level owner is denied too. The denial of a Job always counts as new, because
		// a fix to its CronJob does not change the Job.
		//
		// hasDeniedTemplate has only the templates that the loop has reached. r.Items lists ReplicaSets and Jobs after
		// all other templates (see Kinds.WorkloadKinds), so a Deployment is recorded before its ReplicaSets.
		if t := it.TemplateOf; t != nil {
			if !v.Admits() {
				hasDeniedTemplate[t.Key()] = true
			}
			topOwnerIsDenied := hasDeniedTemplate[TopKey(v)]
			repeatsDenial := t.Owner.GroupKind != inventory.Job && topOwnerIsDenied
			it.Redundant = t.Controlled && (v.Admits() || repeatsDenial)
			w.Controllers = append(w.Controllers, t)
		}
		if !it.Redundant {
			w.add(it)
		}
	}
	return byKey
}

// identifyWorkload returns the workload to which an Item belongs: its top-level owner, or else the Item itself.
// The results are the workload's key, and the values for its fields Object and Owner.
func identifyWorkload(in *inventory.Inventory, it *Item) (owners.Key, inventory.Object, *lineage.Object) {
	object := cmp.Or(it.Review.top, it.Object)
	key := inventory.KeyOf(object)

	// A Pod that a change replaces is evaluated as the applied template, so it belongs to that template's owner.
	foundNoOwner := object == it.Object
	if it.IsPod() && it.IsReplacedByChange() && foundNoOwner {
		key = owners.KeyOf(it.Request.Template.Owner)
	}

	if t := in.Workloads[key]; t != nil {
		return key, t.Object, t.Owner
	}
	return key, object, it.Review.topOwner
}

// add lists an Item in the workload, and updates the workload's classes and counts.
func (w *Workload) add(it *Item) {
	w.Items = append(w.Items, it)
	w.Idle = w.Idle && it.IsIdle()
	for _, class := range it.Facts().Classes {
		if !slices.Contains(w.Classes, class) {
			w.Classes = append(w.Classes, class)
		}
	}

	if it.Gated {
		w.Gated++
	} else if it.IsUnschedulable() {
		w.Pending++
	}
}

// topOf returns the last owner below the first HelmRelease, given the outcome of a walk up the owners of start. For the
// chain Pod, ReplicaSet, Deployment, HelmRelease, that is the Deployment. If the walk could not read that owner's
// controller, topOf returns the controller's identity and no object.
func topOf(start *lineage.Object, outcome lineage.Outcome) (inventory.Object, *lineage.Object) {
	var top inventory.Object // stays zero if start has no owner below its release
	owner := start
	for _, hop := range lineage.Chain(outcome) {
		// A walk can jump to a release through a label, past owners that lead to no release. Bypassed is then the
		// topmost of those owners, so it is the result.
		next := cmp.Or(hop.Bypassed, hop.Object)
		if next == nil || next.GroupKind == lineage.HelmRelease {
			break
		}

		if next != start {
			top = inventory.Object{APIVersion: apiVersionOf(next, owner.Owners), Kind: next.Kind, Namespace: start.Namespace, Name: next.Name}
		}
		owner = next
		if hop.Bypassed != nil {
			break
		}
	}

	if _, failed := outcome.(lineage.Unknown); failed {
		ref := owners.Controller(owner.Owners)
		if ref != nil && ref.Kind != lineage.HelmRelease.Kind {
			return inventory.Object{APIVersion: ref.APIVersion, Kind: ref.Kind, Namespace: start.Namespace, Name: ref.Name}, nil
		}
	}
	return top, owner
}

// apiVersionOf returns the API version by which refs refer to an owner. It assumes v1 if they do not.
func apiVersionOf(owner *lineage.Object, refs []metav1.OwnerReference) string {
	for _, ref := range refs {
		if ref.UID == owner.UID {
			return ref.APIVersion
		}
	}
	return schema.GroupVersion{Group: owner.Group, Version: "v1"}.String()
}

// topTemplate returns the first template that no other workload controls, or nil.
func (w *Workload) topTemplate() *Item {
	for _, it := range w.Templates() {
		if !it.TemplateOf.Controlled {
			return it
		}
	}
	return nil
}

// findCurrentPod returns the first Pod that was built from the stored template of a built-in workload, or nil.
func findCurrentPod(in *inventory.Inventory, w *Workload) *Item {
	template := w.Template()
	if template == nil {
		return nil
	}
	for _, it := range w.Pods() {
		if it.AsStored().HasFullSpec() && in.HasStoredTemplate(it.Subject, template.TemplateOf) {
			return it
		}
	}
	return nil
}

// linkReplacements sets the Replacement of each Item of a workload. A Pod stands for its own replacement unless
// it is stale, which means that its revision is older or that a dry run supersedes it. The current template
// replaces the stale Pods, and linkReplacements returns them.
func linkReplacements(in *inventory.Inventory, w *Workload) (stale []*Item) {
	for _, it := range w.Items {
		if it.HasFullSpec() {
			it.Replacement = it
		}
	}

	template := w.topTemplate()
	if template == nil {
		return nil
	}
	t := template.TemplateOf

	for _, it := range w.Pods() {
		if it.IsReplacedByChange() || it.IsUndecodable() {
			continue
		}

		controllers := in.ControllersOf(it.Subject)
		followsTemplate := !t.KeepsRevision(it.Object.Name) && slices.Contains(controllers, t)
		isOlder := followsTemplate && inventory.IsOlder(it.Request, controllers, t)
		if !isOlder && !it.superseded {
			continue
		}

		stale = append(stale, it)
		if t.FullSpec != nil { // no Pod can be built from the incomplete template of an operator's resource
			it.Replacement = template
			it.older = isOlder
		}
	}
	return stale
}

// admitOutdatedPods turns the denial of a stale Pod into an admission, if the template that replaces it is
// admitted. The Pod is then only outdated. An unscheduled Pod stays denied, because it can still be scheduled
// outside its class.
func admitOutdatedPods(w *Workload, stale []*Item) {
	if len(stale) == 0 {
		return
	}

	t := w.topTemplate().TemplateOf // linkReplacements finds stale Pods only if there is such a template
	isDeniedTemplate := func(it *Item) bool { return it.TemplateOf == t && !it.Review.Verdict.Admits() }
	if slices.ContainsFunc(w.Items, isDeniedTemplate) {
		return
	}

	for _, it := range stale {
		if it.IsScheduled() && ViolatesClass(it.Verdict, it.Reason) {
			it.Effect = &Effect{Governed: true, Verdict: review.Allowed, Reason: review.ContractKept, Outdated: true, Injected: it.Injected, Gated: it.Gated}
		}
	}
}
