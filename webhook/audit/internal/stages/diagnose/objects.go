package diagnose

import (
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/restart"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file checks one existing Pod or template.

// CheckPod finds the faults of an existing Pod.
func CheckPod(d *Diagnosis, it *admit.Item) {
	c, namespace, v := d.Cluster, it.Object.Namespace, it.Review.Verdict
	CheckIgnored(d, it, it.Request.Pod.Metadata.Annotations)
	if c.IsExcluded(namespace) {
		return
	}
	d.releases.add(c, it)
	if v.Facts.Top != nil {
		d.withPods[admit.TopKey(v)] = true
	}
	for _, claim := range it.Claims {
		d.mounted[types.NamespacedName{Namespace: namespace, Name: claim}] = true
	}
	checkHook(d, it)
	if class := ReservedFor(c, it); class != nil && (c.IsGoverned(namespace) || !it.IsDaemonPod()) {
		d.add(Fact{Kind: OnReservedNode, Item: it, Class: class})
	}

	limit := d.LimitOf(it)
	if limit.IsEmpty() {
		return
	}
	node, predatesClass := c.Node(it.Node), admit.PredatesInjection(c, &it.Request.Pod, v)
	if it.Node != "" && (c.RequireClassNodes || predatesClass) {
		checkClassNodes(d, it, limit)
	}
	isInside := node != nil && limit.Has(node)
	if node == nil && it.Node != "" { // its node was not read, but its own constraints may put it inside
		isInside = (v.Reason == review.ContractKept || v.Reason == review.FenceKept) && !predatesClass
	}
	if isInside {
		return
	}
	if node != nil {
		d.releases.addOutside(it)
	}
	failure := d.Restarts.Of(it).Failure
	isPendingAnyway := failure != nil && failure.Blame == restart.BlameOther && it.Node == ""
	if !isPendingAnyway { // otherwise it is not the class that keeps it from its volumes
		checkVolumes(d, it, limit, it.Claims)
	}
	isExplained := failure != nil || d.IsStranded(it)
	if it.IsUnschedulable() && v.Admits() && !isExplained {
		checkUnexplainedPending(d, it, limit)
	}
}

// CheckTemplate finds the faults of a Pod template. Check the Pods first.
func CheckTemplate(d *Diagnosis, it *admit.Item) {
	c, owner, v := d.Cluster, it.Templates.Owner, it.Review.Verdict
	if !it.Templates.Controlled {
		CheckIgnored(d, it, owner.Annotations)
	}
	if c.IsExcluded(owner.Namespace) {
		return
	}
	d.releases.add(c, it)
	checkHook(d, it)
	if owner.GroupKind == inventory.Job && it.Missing() > 0 && admit.ViolatesClass(v.Kind, v.Reason) && c.IsGoverned(owner.Namespace) {
		d.add(Fact{Kind: JobDenied, Item: it})
	}
	if limit := d.LimitOf(it); !limit.IsEmpty() && c.RequireClassNodes && !it.IsIdle() {
		checkClassNodes(d, it, limit)
	}
	CheckUnmountedClaims(d, it)
}

// CheckIgnored finds the class annotations and labels that have no effect on an object.
func CheckIgnored(d *Diagnosis, it *admit.Item, annotations map[string]string) {
	c, facts := d.Cluster, &it.Review.Verdict.Facts
	for i := range facts.Mistakes {
		d.add(Fact{Kind: KeyIgnored, Item: it, Mistake: &facts.Mistakes[i]})
	}
	for _, warning := range facts.Ignored[min(len(facts.Mistakes), len(facts.Ignored)):] {
		d.add(Fact{Kind: KeyIgnored, Item: it, Source: warning})
	}
	namesClass := len(facts.Sources) > 0 || annotations[policy.ClassAnnotation] != ""
	switch {
	case !namesClass || c.IsGoverned(it.Object.Namespace) || namespacesUnread(c):
	case c.IsExcluded(it.Object.Namespace):
		d.add(Fact{Kind: NamespaceExcluded, Item: it})
	default:
		for _, class := range slices.Sorted(maps.Keys(facts.Sources)) {
			d.add(Fact{Kind: NamespaceUngoverned, Item: it, Source: facts.Sources[class]})
		}
	}
}

// namespacesUnread reports whether a snapshot lacks its Namespaces, any of which may then be governed.
func namespacesUnread(c *inventory.Cluster) bool { return c.State.Unread("", state.Namespace) != nil }

// checkHook finds a Helm hook without a release or class, if a release with a class deploys into its namespace.
func checkHook(d *Diagnosis, it *admit.Item) {
	facts, namespace := &it.Review.Verdict.Facts, it.Object.Namespace
	isClassless := facts.Release == nil && len(facts.Classes) == 0 && facts.Err == nil
	if !it.Hook || !isClassless || !d.Cluster.IsGoverned(namespace) {
		return
	}
	hasClass := func(release *lineage.Object) bool { return policy.OfRelease(release).Class != "" }
	if slices.ContainsFunc(slices.Concat(d.Cluster.State.Releases().Deploying(namespace), d.ExtraReleases), hasClass) {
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
