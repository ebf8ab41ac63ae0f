package diagnose

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// recentDenial is longer than the longest delay between two attempts of a controller with the default rate limit.
const recentDenial = 17 * time.Minute

// unusableRequests are the reasons for denying a Pod that asks for a class, or to run near other Pods, and cannot.
// Unlike a denial after a failed read, these denials recur at every attempt.
var unusableRequests = []review.Reason{
	review.ClassNotFound, review.ClassNotAllowed, review.ClassMalformed, review.ClassInvalid, review.ClassesConflict,
	review.BinaryMalformed, review.RequireUnsatisfied,
}

// checkDenialEvents reports the recent denials that leave no other trace than the server's Events: those under
// owners whose Pod template we cannot read, and those of Pods without an owner, such as the helpers of a volume
// provisioner.
func checkDenialEvents(d *Diagnosis) {
	podExists := map[inventory.Object]bool{}
	for _, w := range d.Workloads {
		if w.Kind == state.Pod {
			podExists[w.Object] = true
		}
	}

	ownerless := map[string][]inventory.Object{} // by namespace
	for _, key := range slices.SortedFunc(maps.Keys(d.Inventory.Denials), compareObjects) {
		event := d.Inventory.Denials[key]
		isRecent := d.Cluster.Now.Sub(event.LastTimestamp.Time) < recentDenial
		violatesClass := admit.ViolatesClass(review.Denied, review.Reason(event.Reason))
		isLasting := violatesClass || slices.Contains(unusableRequests, review.Reason(event.Reason))
		if !isRecent || !isLasting || !d.Cluster.Includes(key.Namespace) {
			continue
		}

		// The keys of Denials have no API version, from which KeyOf takes the group.
		object := key
		object.APIVersion = event.InvolvedObject.APIVersion
		kind := inventory.KeyOf(object).GroupKind
		pod := inventory.PodObject(key.Namespace, key.Name)
		switch {
		// The Event is on the Pod itself, so it had no owner, and no Pod of that name has been created since.
		case kind == state.Pod && !podExists[pod]:
			ownerless[pod.Namespace] = append(ownerless[pod.Namespace], pod)
		// The Event is on an owner without a known Pod template: a custom resource, or the Service of a virtual cluster.
		case kind != state.Pod && kind != state.HelmRelease && !d.Inventory.Kinds.Has(kind):
			fact := Fact{Kind: DeniedRecently, Event: event}
			if kind.Group != "" && violatesClass {
				fact.Kind = DeniedUnknownOwner
			}
			finding := d.addFinding(fact, Group{Namespace: object.Namespace}, object)
			finding.Workload = object
		}
	}

	for _, namespace := range slices.Sorted(maps.Keys(ownerless)) {
		d.addFinding(Fact{Kind: DeniedWithoutOwner}, Group{Namespace: namespace}, ownerless[namespace]...)
	}
}

func compareObjects(a, b inventory.Object) int {
	return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind))
}
