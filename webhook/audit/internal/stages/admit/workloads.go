package admit

import (
	"cmp"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit/internal/owners"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/internal/walk"
	"github.com/cozystack/affinityclass/webhook/review"
)

// groupByWorkload creates the Workloads, and returns them by key.
func groupByWorkload(r *Result) map[owners.Key]*Workload {
	byKey, hasDeniedTemplate := map[owners.Key]*Workload{}, map[owners.Key]bool{}
	for _, it := range r.Items {
		object, owner, v := cmp.Or(it.Review.top, it.Object), it.Review.topOwner, it.Review.Verdict
		key := inventory.KeyOf(object)
		if it.IsPod() && it.Before != nil && object == it.Object { // an applied template replaces the Pod
			key = owners.KeyOf(it.Request.Template.Owner)
		}
		if t := r.Inventory.Workloads[key]; t != nil {
			object, owner = t.Object, t.Owner
		}
		w := byKey[key]
		if w == nil {
			w = &Workload{Object: object, Kind: inventory.KeyOf(object).GroupKind, Owner: owner, Idle: true}
			byKey[key], r.Workloads = w, append(r.Workloads, w)
		}
		it.Workload, w.Release, w.Missing = w, cmp.Or(w.Release, v.Facts.Release), max(w.Missing, it.Missing())
		if t := it.Templates; t != nil {
			if !v.Admits() {
				hasDeniedTemplate[t.Key()] = true
			}
			repeatsDenial := t.Owner.GroupKind != inventory.Job && hasDeniedTemplate[TopKey(v)]
			it.Redundant = t.Controlled && (v.Admits() || repeatsDenial)
			w.Controllers = append(w.Controllers, t)
		}
		if !it.Redundant {
			w.add(it)
		}
	}
	return byKey
}

func (w *Workload) add(it *Item) {
	w.Items, w.Idle = append(w.Items, it), w.Idle && it.IsIdle()
	for _, class := range it.Review.Verdict.Facts.Classes {
		if !slices.Contains(w.Classes, class) {
			w.Classes = append(w.Classes, class)
		}
	}
	if it.IsPod() {
		w.Pods++
	}
	if it.Gated {
		w.Gated++
	} else if it.IsUnschedulable() {
		w.Pending++
	}
}

// topOf returns the last owner below the first release of a walk. If the walk could not read that
// owner's controller, it returns the controller's identity and no object.
func topOf(start *lineage.Object, outcome lineage.Outcome) (top inventory.Object, owner *lineage.Object) {
	owner = start
	for _, hop := range walk.Chain(outcome) {
		next := hop.Object
		if hop.Bypassed != nil {
			next = hop.Bypassed
		}
		if next == nil || next.GroupKind == lineage.HelmRelease {
			break
		}
		if next != start {
			top = inventory.Object{APIVersion: schema.GroupVersion{Group: next.Group, Version: "v1"}.String(), Kind: next.Kind, Namespace: start.Namespace, Name: next.Name}
			if at := slices.IndexFunc(owner.Owners, func(ref metav1.OwnerReference) bool { return ref.UID == next.UID }); at >= 0 {
				top.APIVersion = owner.Owners[at].APIVersion
			}
		}
		if owner = next; hop.Bypassed != nil {
			break
		}
	}
	if _, failed := outcome.(lineage.Unknown); failed {
		if ref := owners.Controller(owner.Owners); ref != nil && ref.Kind != lineage.HelmRelease.Kind {
			return inventory.Object{APIVersion: ref.APIVersion, Kind: ref.Kind, Namespace: start.Namespace, Name: ref.Name}, nil
		}
	}
	return top, owner
}

// findReplacements decides from what each Pod of a workload would be created again: the current
// template if the Pod's revision is older or a dry run supersedes it, or else the Pod itself.
// A denied Pod that an admitted
// template would replace is outdated. An unscheduled one stays denied, because it can still be
// scheduled outside its class.
func findReplacements(in *inventory.Inventory, w *Workload) {
	var template *Item // the first of the topmost workload that has any
	for _, it := range w.Items {
		if !it.IsPod() && !it.Templates.Controlled {
			template = cmp.Or(template, it)
		}
		if it.Needs != nil {
			it.Replacement = it
		}
	}
	if template == nil {
		return
	}
	t := template.Templates
	isDenied := slices.ContainsFunc(w.Items, func(it *Item) bool { return it.Templates == t && !it.Review.Verdict.Admits() })
	for _, it := range w.Items {
		if !it.IsPod() || it.Before != nil || it.Failure != nil {
			continue
		}
		controllers := in.ControllersOf(it.Subject)
		isOlder := !t.KeepsRevision(it.Object.Name) && slices.Contains(controllers, t) && inventory.IsOlder(it.Request, controllers, t)
		if !isOlder && !it.superseded {
			continue
		}
		if it.Node != "" && ViolatesClass(it.Kind, it.Reason) && !isDenied {
			it.Effect = &Effect{Governed: true, Kind: review.Allowed, Reason: review.ContractKept, Outdated: true, Injected: it.Injected, Gated: it.Gated}
		}
		if t.Needs != nil {
			it.Replacement, it.older = template, isOlder
		}
	}
}
