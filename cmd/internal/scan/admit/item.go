package admit

import (
	"cmp"
	"errors"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Item is an existing Pod or a Pod template, with its verdict. It describes up to three Pods:
//
//   - Subject is the Pod or template as it was read.
//   - Review.Evaluated is the same with what the scan assumes, such as its creator and the additions of other webhooks.
//   - Its next Pod is the one that would be created in its place. Admission.NextPodOf builds that from Replacement.
type Item struct {
	*inventory.Subject
	*Effect
	Review   *Review
	Workload *Workload
	// Replacement is the Pod or template from which its next Pod is built. That is the Item itself, unless the
	// workload's template has changed since. See HasNextPod.
	Replacement *Item

	Outside bool // it is a Pod on a node outside its class
	Deleted bool // it is a Pod that its DaemonSet would delete and not replace
	// DaemonNodes is set for the template or Pod of a DaemonSet, if that DaemonSet and the Nodes were read.
	DaemonNodes *DaemonNodes
	// Redundant is true for a template that adds nothing to that of its controller. Its Workload does not list it.
	Redundant bool
	older     bool // it is of an older revision than its Replacement
	// hasNoPodsYet is true for the edited Pod or template that Edited returns, from which no existing Pod was built.
	hasNoPodsYet bool
	// superseded is true for a Pod that got other node constraints from admission or a backup than its replacement gets.
	superseded bool
	plugins    *Plugins // of a template; nil if there is no sign of another plugin
}

// Plugins returns what other admission plugins do to the next Pod of a template.
func (it *Item) Plugins() Plugins {
	if it.plugins == nil {
		return Plugins{}
	}
	return *it.plugins
}

func (it *Item) setReview(c *inventory.Cluster, r *Review) {
	it.Review = r
	it.Effect = effectOf(c, it.Object.Namespace, r)
}

// Review is what the webhook would answer if it were called. Similar Pods share one.
type Review struct {
	Evaluated *review.Request // the request that was evaluated
	Verdict   *review.Verdict
	// NextVerdict is the verdict on the next Pod. It differs from Verdict only for a Pod with scheduling gates.
	NextVerdict *review.Verdict

	// injections has, by ordinal, what the Pods of a StatefulSet's template get, if that depends on their volumes.
	injections map[string]*affinityclass.Injection

	top      inventory.Object // names the top-level owner below the release; zero if there is none
	topOwner *lineage.Object  // that owner as it was read; nil if it could not be read
}

// Effect is what a Review means in the Scenario of the scan, where the webhook may not be called at all.
type Effect struct {
	// Governed is true if the API server calls the webhook. Otherwise Verdict is NotGoverned, or Unknown if the
	// Namespace was not read.
	Governed bool
	Verdict  review.Kind
	Reason   review.Reason
	Code     int32
	Message  string
	Injected bool // injection adds the class to a new Pod
	Outdated bool // the Pod violates its class, but its replacement would not
	Gated    bool // the Pod has scheduling gates, and the verdict is about the update that removes them
}

// IsOlder reports whether a Pod comes from another template than its replacement.
func (it *Item) IsOlder() bool { return it.older || it.IsReplacedByChange() }

// AwaitsDeletion reports whether a Pending Pod of a StatefulSet has an older template. The controller waits for such a Pod
// to run, and does not replace it.
func (it *Item) AwaitsDeletion() bool {
	return it.IsUnschedulable() && it.IsOlder() && it.Workload.Kind == inventory.StatefulSet
}

// HasNextPod reports whether enough is known to build the Pod that would be created in the Item's place.
func (it *Item) HasNextPod() bool { return it.Replacement != nil }

// NextPodSource returns the Replacement, or the Item itself if it has none.
func (it *Item) NextPodSource() *Item { return cmp.Or(it.Replacement, it) }

// TemplateOrSelf returns what a user edits to change the Item: the Template of its workload, if that has one.
func (it *Item) TemplateOrSelf() *Item { return cmp.Or(it.Workload.Template(), it) }

// Facts returns what the review has found out, such as the Item's classes and its release.
func (it *Item) Facts() *review.Facts { return &it.Review.Verdict.Facts }

// NextFacts is like Facts for the review of the next Pod.
func (it *Item) NextFacts() *review.Facts { return &it.Review.NextVerdict.Facts }

// NextInjection returns what the webhook would inject into the next Pod, or nil.
func (it *Item) NextInjection() *affinityclass.Injection { return it.NextFacts().Injection }

// HasComplaint reports whether the verdict names a problem, such as a denial or a violation that was tolerated.
func (it *Item) HasComplaint() bool { return it.Message != "" }

// WaitsAfterRestore reports whether a restored Pod has the server's scheduling gate, or would get it.
func (it *Item) WaitsAfterRestore() bool {
	return it.Reason == review.RestoreWaits
}

// IsDenied reports whether the server denies the Pod. An Unknown verdict counts as a denial if its cause is that
// the server may not read the Pod's owner.
func (it *Item) IsDenied() bool {
	if it.Verdict == review.Unknown {
		return it.ForbiddenOwner() != ""
	}
	return it.Verdict == review.Denied
}

// ForbiddenOwner returns the kind of owner that the server may not read, if that caused the verdict. Otherwise
// it returns "".
func (it *Item) ForbiddenOwner() string {
	refusal, ok := errors.AsType[owners.RefusalError](it.Facts().Err)
	if !ok || it.Reason != review.OwnerForbidden || !errors.Is(refusal, lineage.ErrForbidden) {
		return ""
	}
	return refusal.Kind.String()
}

// Current returns the template that replaces a Pod of an older revision, and otherwise the Item itself. Its verdict has
// the class of the next Pod.
func (it *Item) Current() *Item {
	if it.older && it.HasNextPod() {
		return it.Replacement
	}
	return it
}

// IsSuperseded reports whether the replacement of a Pod gets other node constraints, apart from those that are injected.
func (it *Item) IsSuperseded() bool { return it.superseded }
