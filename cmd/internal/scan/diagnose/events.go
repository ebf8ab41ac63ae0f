package diagnose

import (
	"cmp"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/webhook/review"
)

// recentDenial is longer than the longest delay between two attempts of a controller. That delay is 17 minutes with the
// default rate limit, and 30 minutes in cert-manager.
const recentDenial = 35 * time.Minute

// checkDenialEvents reports the recent denials that leave no other trace than the server's Events: those of Pods
// whose template we cannot read, and those of Pods without an owner, such as the helpers of a volume provisioner.
func checkDenialEvents(d *Diagnosis) {
	workloads := map[owners.Key]*admit.Workload{}
	for _, w := range d.Workloads {
		workloads[inventory.KeyOf(w.Object)] = w
	}

	ownerless := map[string][]inventory.Object{} // by namespace
	for _, key := range slices.SortedFunc(maps.Keys(d.Inventory.Denials), compareObjects) {
		event := d.Inventory.Denials[key]
		reason := review.Reason(event.Reason)
		if !isRecent(d, event) || !reason.Recurs() || !d.Cluster.Includes(key.Namespace) {
			continue
		}

		// The keys of Denials have no API version, from which KeyOf takes the group.
		object := key
		object.APIVersion = event.InvolvedObject.APIVersion
		kind := inventory.KeyOf(object).GroupKind
		pod := inventory.PodObject(key.Namespace, key.Name)
		w := workloads[inventory.KeyOf(object)]
		switch {
		// The Event is on the Pod itself, so it had no owner, and no Pod of that name has been created since.
		case kind == state.Pod && w == nil:
			ownerless[pod.Namespace] = append(ownerless[pod.Namespace], pod)
		// The Event is on an owner without a known Pod template: a custom resource, or the Service of a virtual cluster.
		case kind != state.Pod && kind != state.HelmRelease && !d.Inventory.Kinds.Has(kind):
			fact := Fact{Kind: DeniedRecently, Event: event}
			if kind.Group != "" && reason.AllowsWrongNodes() {
				fact.Kind = DeniedUnknownOwner
			}
			finding := d.addFinding(fact, Group{Namespace: object.Namespace}, object)
			finding.Workload = object
		case w != nil && hasDeniedHelper(d, w, event) && !hasRecovered(w, event):
			finding := d.addFinding(Fact{Kind: DeniedRecently, Event: event}, Group{Namespace: object.Namespace}, w.Object)
			finding.Workload = w.Object
		}
	}

	for _, namespace := range slices.Sorted(maps.Keys(ownerless)) {
		d.addFinding(Fact{Kind: DeniedWithoutOwner}, Group{Namespace: namespace}, ownerless[namespace]...)
	}
}

// hasDeniedHelper reports whether the Event on a workload may be about a Pod that the scan does not know, such as the
// executor of a Spark driver or the disk importer of a VirtualMachine. A built-in workload creates no such Pods.
func hasDeniedHelper(d *Diagnosis, w *admit.Workload, event *corev1.Event) bool {
	// An Event without the UID is about an earlier object of that name, or about a denial of the Pod itself.
	isOnOwner := w.Owner != nil && w.Owner.UID == event.InvolvedObject.UID
	summary := d.Summaries[w]
	isExplained := summary.Denied != nil || summary.Denial != nil
	return isOnOwner && !isExplained && (w.Kind == state.Pod || d.Inventory.Kinds.Custom.Has(w.Kind))
}

// hasRecovered reports whether a per-node controller has a template that passes, and a Pod that was admitted after the
// denial. All its Pods come from that template. For any other operator, a later Pod proves nothing about its helpers.
func hasRecovered(w *admit.Workload, denial *corev1.Event) bool {
	templatePasses := len(w.Templates()) > 0 && !slices.ContainsFunc(w.Templates(), (*admit.Item).HasComplaint)
	// Both times have whole seconds, so a Pod from the second of the denial counts as later.
	isLater := func(pod *admit.Item) bool { return !pod.Created.Before(denial.LastTimestamp.Time) }
	return workload.IsPerNodeKind(w.Kind) && templatePasses && slices.ContainsFunc(w.Pods(), isLater)
}

// checkReleaseDenials reports the failed releases whose denied Pod no workload shows. That is so for a hook that is a
// bare Pod, or a Job that Helm has deleted.
func checkReleaseDenials(d *Diagnosis) {
	for _, release := range d.Releases {
		object := inventory.ReleaseObject(release)
		event := d.Inventory.Denials.Of(object)
		if event == nil || !isRecent(d, event) {
			continue
		}

		// The other reasons can also be those for denying an update of the release itself.
		isAboutPod := review.Reason(event.Reason).LeavesClass()
		showsDenial := func(it *admit.Item) bool {
			owner := it.Facts().Release
			return it.IsDenied() && owner != nil && inventory.ReleaseObject(owner) == object
		}
		if isAboutPod && !slices.ContainsFunc(d.Items, showsDenial) && d.Lookups.Upgrade(release).Failed {
			d.addFinding(Fact{Kind: DeniedUnknownOwner, Event: event}, releaseGroup(release, release.Namespace), object)
		}
	}
}

func isRecent(d *Diagnosis, event *corev1.Event) bool {
	return d.Cluster.Now.Sub(event.LastTimestamp.Time) < recentDenial
}

func compareObjects(a, b inventory.Object) int {
	return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind))
}
