package admit

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/lineage"
)

// groupByWorkload returns the workloads to which the Items belong, both in the order of their first Items and by key. It
// sets the Workload and Redundant of each Item.
func groupByWorkload(in *inventory.Inventory, items []*Item) (workloads []*Workload, byKey map[owners.Key]*Workload) {
	redundant := findRedundantTemplates(items)

	byKey = map[owners.Key]*Workload{}
	for _, it := range items {
		key, object, owner := identifyWorkload(in, it)
		w := byKey[key]
		if w == nil {
			w = &Workload{Object: object, Kind: inventory.KeyOf(object).GroupKind, Owner: owner}
			byKey[key] = w
			workloads = append(workloads, w)
		}

		it.Workload = w
		it.Redundant = !it.IsPod() && redundant.Has(it)
		w.add(it)
	}

	for _, w := range workloads {
		w.Idle = !slices.ContainsFunc(w.Items, func(it *Item) bool { return !it.IsIdle() })
	}
	return workloads, byKey
}

// findRedundantTemplates returns the templates that add nothing to that of their top-level owner. A controlled template,
// such as that of a ReplicaSet, is redundant if it is admitted, or if it repeats an earlier denial of that owner. The
// denial of a Job is never redundant, because a fix to its CronJob does not change the Job.
//
// "Earlier" refers to the order of items, in which a Deployment precedes its ReplicaSets; see selectItems.
func findRedundantTemplates(items []*Item) sets.Set[*Item] {
	redundant := sets.New[*Item]()
	denied := sets.New[owners.Key]()
	for _, it := range items {
		if it.IsPod() {
			continue
		}

		t, v := it.TemplateOf, it.Review.Verdict
		if !v.Admits() {
			denied.Insert(t.Key())
		}
		repeatsDenial := t.Owner.GroupKind != inventory.Job && denied.Has(TopKey(v))
		if t.Controlled && (v.Admits() || repeatsDenial) {
			redundant.Insert(it)
		}
	}
	return redundant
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

// add records an Item in the workload. A Redundant template is not listed, but the Pods that it lacks still count.
func (w *Workload) add(it *Item) {
	w.Release = cmp.Or(w.Release, it.Facts().Release)
	w.Missing = max(w.Missing, it.Missing())
	if !it.IsPod() {
		w.Controllers = append(w.Controllers, it.TemplateOf)
	}
	if it.Redundant {
		return
	}

	w.Items = append(w.Items, it)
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
