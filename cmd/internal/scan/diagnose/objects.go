package diagnose

import (
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file checks one existing Pod or template, which is an admit.Item. Run calls CheckPod for every Pod, and then
// CheckTemplate for every template. The limit of an Item is the set of nodes that the policy allows it.
// A namespace is governed if the webhook evaluates its Pods, and excluded if the installation leaves it out altogether.

// CheckPod finds the faults of an existing Pod. It also records the Pod's release, owner and claims for later checks.
func CheckPod(d *Diagnosis, it *admit.Item) {
	namespace := it.Object.Namespace
	CheckIgnored(d, it, it.PodAnnotations())
	if d.Cluster.IsExcluded(namespace) {
		return
	}

	d.releases.add(d.Cluster, it)
	if v := it.Review.Verdict; v.Facts.Top != nil {
		d.withPods[admit.TopKey(v)] = true
	}
	for _, claim := range it.Claims {
		d.mounted[types.NamespacedName{Namespace: namespace, Name: claim}] = true
	}

	checkHook(d, it)
	checkReservedNode(d, it)
	checkAgainstClass(d, it)
	noteUnreadForInjection(d, it)
	checkUnexplainedPending(d, it)
	if !checkDrivers(d, it) {
		checkUnboundClaims(d, it)
	}
}

// checkReservedNode finds a Pod on a node of an exclusive class that it may not use. It skips the Pods of
// DaemonSets in namespaces that are not governed.
func checkReservedNode(d *Diagnosis, it *admit.Item) {
	class := ReservedFor(d.Cluster, it)
	if class == nil {
		return
	}
	if d.Cluster.IsGoverned(it.Object.Namespace) || !it.IsDaemonPod() {
		d.add(Fact{Kind: OnReservedNode, Item: it, Class: class})
	}
}

// checkAgainstClass finds what keeps an existing Pod out of its class: the class has no nodes, or the Pod's volumes
// are elsewhere.
func checkAgainstClass(d *Diagnosis, it *admit.Item) {
	limit := d.LimitOf(it)
	v := it.Review.Verdict
	if !limit.HasClasses() {
		return
	}

	isScheduled := it.IsScheduled()
	// A Pod that predates its class lacks constraints that its replacement will get. It runs now, but its replacement
	// needs a node in the class. RequireClassNodes asks for that check for every running Pod.
	predatesClass := admit.PredatesInjection(d.Cluster, &it.Request.Pod, v)
	if isScheduled && (d.Cluster.RequireClassNodes || predatesClass) {
		checkClassNodes(d, it, limit)
	}

	// The other checks are for Pods that do not run inside their class.
	node := d.Cluster.Node(it.Node)
	satisfiesClass := v.Reason == review.ContractKept || v.Reason == review.FenceKept
	switch {
	case node != nil && limit.Has(node):
		return
	case node != nil:
		d.releases.addOutside(it)
	case isScheduled && satisfiesClass && !predatesClass:
		return // its node was not read, but its own constraints prove that the node is inside
	}

	// Skip the volumes of a Pod that would be Pending even without its class, because the class is not the cause.
	// The simulation cannot show that for the Pod of a DaemonSet, which stays pinned to a node of its class.
	failure := d.Restarts.Of(it).Failure
	failsWithoutClass := failure != nil && failure.Blame == restart.BlameOther
	isPendingAnyway := !isScheduled && failsWithoutClass && !d.remedies[it].ByPolicy
	if (!isPendingAnyway || it.IsDaemonPod()) && !yieldsToVolumes(it) {
		checkVolumes(d, it, limit, it.Claims)
	}
}

// CheckTemplate finds the faults of a Pod template. Check the Pods first.
func CheckTemplate(d *Diagnosis, it *admit.Item) {
	c := d.Cluster
	owner := it.TemplateOf.Owner
	if !it.TemplateOf.Controlled { // the Pods of a controlled workload show its ignored keys
		CheckIgnored(d, it, owner.Annotations)
	}
	if c.IsExcluded(owner.Namespace) {
		return
	}

	d.releases.add(c, it)
	checkHook(d, it)

	v := it.Review.Verdict
	isJobWithoutPods := owner.GroupKind == inventory.Job && it.Missing() > 0
	if isJobWithoutPods && (admit.ViolatesClass(v.Kind, v.Reason) || keepsWrongClassName(it)) && c.IsGoverned(owner.Namespace) {
		d.add(Fact{Kind: JobDenied, Item: it})
	}

	limit := d.LimitOf(it)
	if limit.HasClasses() && c.RequireClassNodes && !it.IsIdle() {
		checkClassNodes(d, it, limit)
	}
	CheckUnmountedClaims(d, it)
	if !it.Workload.HasPods() || it.TemplateOf.ReplacesPods {
		noteUnreadForInjection(d, it)
	}
}

// keepsWrongClassName reports whether a Job that has an owner is denied for a class name that it has copied from that
// owner's template. Correcting the owner does not change the copy, and the Job can keep a CronJob from running.
func keepsWrongClassName(job *admit.Item) bool {
	v, owner := job.Review.Verdict, job.TemplateOf.Owner
	isWrongName := v.Kind == review.Denied && (v.Reason == review.ClassNotFound || v.Reason == review.ClassMalformed)
	namesClass := owner.Annotations[policy.ClassAnnotation] != "" || job.Request.Pod.Metadata.Annotations[policy.ClassAnnotation] != ""
	return isWrongName && namesClass && len(owner.Owners) > 0
}

// CheckIgnored finds the class annotations and labels that have no effect on an object.
func CheckIgnored(d *Diagnosis, it *admit.Item, annotations map[string]string) {
	facts := it.Facts()
	for i := range facts.Mistakes {
		d.add(Fact{Kind: KeyIgnored, Item: it, Mistake: &facts.Mistakes[i]})
	}
	// Ignored starts with one warning for each of the mistakes. It may be shorter than Mistakes, because it is truncated.
	alreadyAdded := min(len(facts.Mistakes), len(facts.Ignored))
	for _, warning := range facts.Ignored[alreadyAdded:] {
		d.add(Fact{Kind: KeyIgnored, Item: it, Source: warning})
	}

	// A class has no effect in a namespace that is not governed.
	namespace := it.Object.Namespace
	namesClass := len(facts.Sources) > 0 || annotations[policy.ClassAnnotation] != ""
	if !namesClass || d.Cluster.IsGoverned(namespace) || namespacesUnread(d.Cluster) {
		return
	}
	if d.Cluster.IsExcluded(namespace) {
		d.add(Fact{Kind: NamespaceExcluded, Item: it})
		return
	}
	for _, class := range slices.Sorted(maps.Keys(facts.Sources)) {
		d.add(Fact{Kind: NamespaceUngoverned, Item: it, Source: facts.Sources[class]})
	}
}

// namespacesUnread reports whether a snapshot lacks its Namespaces, any of which may then be governed.
func namespacesUnread(c *inventory.Cluster) bool { return c.State.Unread("", state.Namespace) != nil }

// checkHook finds a Helm hook without a release or class, if a release with a class deploys into its namespace.
func checkHook(d *Diagnosis, it *admit.Item) {
	facts := it.Facts()
	namespace := it.Object.Namespace
	isClassless := facts.Release == nil && len(facts.Classes) == 0 && facts.Err == nil
	if !it.Hook || !isClassless || !d.Cluster.IsGoverned(namespace) {
		return
	}

	hasClass := func(release *lineage.Object) bool { return policy.OfRelease(release).Class != "" }
	releases := slices.Concat(d.Cluster.State.Releases().Deploying(namespace), d.ExtraReleases)
	if slices.ContainsFunc(releases, hasClass) {
		d.add(Fact{Kind: HookUnlabelled, Item: it})
	}
}

// ReservedFor returns the exclusive class of a Pod's node, if the Pod may not use that class. Otherwise it
// returns nil.
func ReservedFor(c *inventory.Cluster, it *admit.Item) *affinityclass.Class {
	switch it.Review.Verdict.Reason {
	case review.Exempt, review.MirrorPod, review.NodeAgent: // it may run anywhere
		return nil
	}
	return c.ReservedFor(it.Subject)
}
