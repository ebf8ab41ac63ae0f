package admit

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/lineage"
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
