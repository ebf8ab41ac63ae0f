package diagnose

import (
	"maps"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file finds the faults of HelmReleases. A Pod or template "leads to" a release if that release is among its
// owners. CheckPod and CheckTemplate record those links in releaseUsage, so they must run before checkReleases.

// ReleaseFact describes the release of a finding.
type ReleaseFact struct {
	*lineage.Object
	// Pods depends on the kind of finding. For a class change, it lists the Pods that are outside the new class. For
	// ReleaseUnreached, it lists the Pods without a class, which might belong to the release.
	Pods []inventory.Object

	// The remaining fields are set only for a class change.

	// TargetUnscanned and PodsUnknown say why Pods may be incomplete.
	TargetUnscanned, PodsUnknown bool
	Previous                     []string // its classes before a class change
	Upgrade                      inventory.Upgrade
}

// releaseUsage records which releases the Pods and templates lead to. Releases are keyed by namespace/name.
type releaseUsage struct {
	reached  map[string]bool               // the releases that a Pod or template leads to
	changing map[string]*admit.Item        // an object of each release that is changing its class
	outside  map[string][]inventory.Object // the Pods outside the class that it is changing to
	strays   map[string]*strayPods         // by namespace
}

// strayPods describes the Pods of one namespace that lead to no release.
type strayPods struct {
	classless []inventory.Object
	classes   map[string]bool // the classes that the others have
	unknown   bool            // the owners of some Pod could not be read
}

// add records the release that a Pod or template leads to.
func (u releaseUsage) add(c *inventory.Cluster, it *admit.Item) {
	v := it.Review.Verdict
	release := v.Facts.Release
	if release == nil {
		if it.IsPod() {
			u.addStray(it)
		}
		return
	}

	// The release counts as reached through a Pod, a built-in workload, or any object that is not admitted. An
	// admitted resource of an operator does not count, because the operator may not link its Pods to it.
	name := inventory.ReleaseName(release)
	isOperatorResource := !it.IsPod() && workload.Path(it.TemplateOf.Owner.GroupKind) == ""
	if !isOperatorResource || !v.Admits() {
		u.reached[name] = true
	}

	getsNewClass := inventory.IsChangingClass(release) && policy.OfRelease(release).Class != ""
	if getsNewClass && !release.Release.Terminating && c.IsGoverned(it.Object.Namespace) {
		u.changing[name] = it
	}
}

// addStray records a Pod that leads to no release.
func (u releaseUsage) addStray(pod *admit.Item) {
	strays := u.straysOf(pod.Object.Namespace)
	v := pod.Review.Verdict
	switch {
	case v.Facts.Err != nil || v.Reason == inventory.ReasonUnread:
		strays.unknown = true
	case len(v.Facts.Classes) > 0:
		for _, class := range v.Facts.Classes {
			strays.classes[class] = true
		}
	case !pod.Hook && v.Reason != review.MirrorPod && v.Reason != review.Exempt:
		strays.classless = append(strays.classless, pod.Object)
	}
}

func (u releaseUsage) straysOf(namespace string) *strayPods {
	if u.strays[namespace] == nil {
		u.strays[namespace] = &strayPods{classes: map[string]bool{}}
	}
	return u.strays[namespace]
}

// addOutside records a Pod that runs outside its class, if its release is changing its class.
func (u releaseUsage) addOutside(pod *admit.Item) {
	if release := pod.Facts().Release; release != nil && inventory.IsChangingClass(release) {
		name := inventory.ReleaseName(release)
		u.outside[name] = append(u.outside[name], pod.Object)
	}
}

// checkReleases checks the releases of the Evidence. It also reports the class changes of other releases that Pods or
// templates lead to, which are usually stored in another namespace.
func checkReleases(d *Diagnosis) {
	others := maps.Clone(d.releases.changing)
	for _, release := range d.Releases {
		targetScanned := d.Cluster.Includes(release.TargetNamespace())
		CheckRelease(d, release, targetScanned)
		delete(others, inventory.ReleaseName(release))
	}

	for _, name := range slices.Sorted(maps.Keys(others)) {
		release := others[name].Facts().Release
		namespace := others[name].Object.Namespace
		targetScanned := namespace == release.TargetNamespace()
		addClassChange(d, release, namespace, targetScanned)
	}
}

func releaseGroup(release *lineage.Object, namespace string) Group {
	return Group{Namespace: namespace, Release: inventory.ReleaseName(release), Class: policy.OfRelease(release).Class}
}

// CheckRelease finds the faults of a release. targetScanned is true if the Pods and templates of its target
// namespace were checked before.
func CheckRelease(d *Diagnosis, release *lineage.Object, targetScanned bool) {
	c := d.Cluster
	group := releaseGroup(release, release.Namespace)
	add := func(kind Kind, pods []inventory.Object) *Finding {
		return d.addFinding(Fact{Kind: kind, Release: &ReleaseFact{Object: release, Pods: pods}}, group, inventory.ReleaseObject(release))
	}

	for _, m := range review.KeyMistakes(release) {
		d.addFinding(Fact{Kind: ReleaseKeyMistake, Mistake: &m}, group, inventory.ReleaseObject(release))
	}
	// The remaining checks concern a class that applies to Pods in this cluster. At most one of them adds a finding.
	hasClass := group.Class != ""
	if !hasClass || release.Release.Remote || release.Release.Terminating {
		return
	}

	target := release.TargetNamespace()
	switch {
	case !c.IsGoverned(release.Namespace) && !c.IsGoverned(target):
		// If the Namespaces were not read, either of the two may be governed after all.
		if release.Annotations[policy.ClassAnnotation] != "" && !namespacesUnread(c) {
			add(ReleaseUngoverned, nil)
		}
	case inventory.IsChangingClass(release):
		addClassChange(d, release, release.Namespace, targetScanned)
	case len(release.Release.RejectedValues) > 0: // it may have no Pod or workload that would show the failure
		add(SchemaClosed, nil)
	case targetScanned && isUnreached(d, release):
		finding := add(ReleaseUnreached, d.releases.straysOf(target).classless)
		finding.Private = target != release.Namespace // it names Pods of another namespace
	}
}

// mayLackPods reports whether the scan may not have seen every Pod.
func mayLackPods(d *Diagnosis) bool {
	return d.Inventory.Partial || d.Cluster.State.Unread("", state.Pod) != nil
}

// addClassChange reports an unfinished class change in a namespace. Pods that satisfy a previous class are
// admitted meanwhile, so their verdicts do not show it.
func addClassChange(d *Diagnosis, release *lineage.Object, namespace string, targetScanned bool) {
	group := releaseGroup(release, namespace)
	change := &ReleaseFact{
		Object:          release,
		Previous:        policy.OfRelease(release).Previous,
		Upgrade:         d.Lookups.Upgrade(release),
		Pods:            d.releases.outside[group.Release],
		TargetUnscanned: !targetScanned,
		PodsUnknown:     mayLackPods(d) || d.Cluster.UnreadNodes() != nil,
	}

	// An injected class needs no upgrade, so a suspension holds nothing up once the Pods have moved.
	podsHaveMoved := len(change.Pods) == 0 && targetScanned && !change.PodsUnknown
	if change.Upgrade.Suspended && policy.DeliveredClass(release) == "" && podsHaveMoved {
		return
	}

	kind := ClassChanging
	if change.Upgrade.Suspended || change.Upgrade.Failed {
		kind = ClassChangeStuck
	}

	objects := append([]inventory.Object{inventory.ReleaseObject(release)}, change.Pods...)
	finding := d.addFinding(Fact{Kind: kind, Release: change}, group, objects...)
	finding.Private = namespace != release.Namespace // it names a release of another namespace
}

// isUnreached reports whether no Pod leads to a release although one should. Many charts have no Pods, so a release
// that merely took a default class counts only if its namespace has Pods that might be its own.
func isUnreached(d *Diagnosis, release *lineage.Object) bool {
	strays := d.releases.straysOf(release.TargetNamespace())
	derived := policy.OfRelease(release)

	mayBeReached := d.releases.reached[inventory.ReleaseName(release)] || mayLackPods(d) || strays.unknown
	// Underived means that the server has not processed the release yet.
	isDeployed := release.Release.Ready && !policy.Underived(release)

	hasClasslessPods := len(strays.classless) > 0
	namedClassIsUnused := derived.Source != policy.Default && !strays.classes[derived.Class]
	shouldBeReached := hasClasslessPods || namedClassIsUnused
	return !mayBeReached && isDeployed && shouldBeReached && !d.Lookups.HasParent(release) // a child's Pods count for its parent
}
