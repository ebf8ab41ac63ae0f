package admit

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file finds the node constraints that other admission plugins and webhooks add to the Pods of a template.
// A running Pod shows what they added earlier. Only a dry run (dry_run.go) shows what they add now.
//
// For example, the template of a Deployment has no nodeSelector, but the PodNodeSelector plugin gives its Pods zone=a,
// which their class requires. The template alone would be reported as denied. Its running Pods show that it is not.
// Start reading at reviewWithPlugins.

// Plugins describes what other admission plugins do to the next Pod of a template.
type Plugins struct {
	// Added is what the Pod has and the template lacks. Unless Confirmed is true, it comes from a running Pod.
	Added constraints.Additions
	// Annotation is the key of the Namespace annotation that accounts for the added node selector, if any.
	Annotation string
	Needed     bool // without Added, the Pod would violate its class or lose nodes of it
	Violates   bool // the Pod violates its class only with Added

	Confirmed bool  // a dry run has returned the Pod
	DryRunErr error // why a dry run has failed
	Rejection error // the API server accepts the Pod without its class, and rejects it with its class
	// Retired is what running Pods have, and the Pod of the dry run lacks.
	Retired constraints.Additions

	// observed is the Pod of the dry run without its injection. It is set if the template was evaluated with it.
	observed *corev1.PodSpec
}

// IsAssumed reports whether the Pod needs constraints that may no longer be added.
func (p Plugins) IsAssumed() bool { return p.Needed && !p.Confirmed }

// family is a template, or a Pod in a file, with the running Pods that were built from it.
type family struct {
	template  *Item
	pods      []*Item
	asWritten *Review // of the template without what other plugins add
}

// reviewWithPlugins revises the verdict of each template whose Pods other admission plugins change.
func reviewWithPlugins(ctx context.Context, e *evaluate.Evaluator, r *Admission) {
	families := findFamilies(r)
	for _, f := range families {
		f.assumeAdditions(ctx, e, r)
	}
	if e.DryRuns != nil {
		dryRunAll(ctx, e, r, families)
	}
	for _, f := range families {
		f.discountRestoredPods(r.Cluster)
	}
}

// discountRestoredPods withdraws the guess that another plugin adds constraints, if only restored Pods have them, and
// those Pods violate their class or match no node. The constraints then come from the backup, and a replacement lacks them.
func (f *family) discountRestoredPods(c *inventory.Cluster) {
	guess := f.template.Plugins()
	hasOtherEvidence := guess.Confirmed || guess.Needed || guess.Annotation != ""
	if guess.Added.IsEmpty() || hasOtherEvidence {
		return
	}

	var outdated []*Item
	for _, it := range f.pods {
		if f.addedTo(c, specWithoutInjection(it)).IsEmpty() {
			continue
		}
		isRestored := it.PodLabels()[affinityclass.RestoreLabel] != ""
		isBrokenByRestore := isRestored && (it.Review.Verdict.HasViolation() || matchesNoNode(c, it))
		if !isBrokenByRestore {
			return
		}
		outdated = append(outdated, it)
	}

	f.template.plugins = nil
	for _, it := range outdated {
		f.supersede(c, it)
	}
}

// matchesNoNode reports whether a Pod is Pending, and its node selector or affinity rules out every node.
func matchesNoNode(c *inventory.Cluster, it *Item) bool {
	required := nodeaffinity.GetRequiredNodeAffinity(it.ExistingPod())
	return it.IsUnschedulable() && c.UnreadNodes() == nil && !slices.ContainsFunc(c.Nodes(), func(node *corev1.Node) bool {
		matches, _ := required.Match(node) // an invalid term matches no node
		return matches
	})
}

// findFamilies returns a family for each template of a built-in workload, and for each Pod from a file.
func findFamilies(r *Admission) []*family {
	var all []*family
	byTemplate := map[*inventory.Controller]*family{}
	for _, it := range r.Items { // the templates come first
		isIncomplete := !it.HasFullSpec() || it.IsUndecodable()
		isReplacedPod := it.IsPod() && it.IsReplacedByChange()
		if isIncomplete || isReplacedPod {
			continue
		}

		// A template, or a Pod from a file, starts a family.
		if !it.IsPod() || !it.Request.Stored {
			f := &family{template: it, asWritten: it.Review}
			all = append(all, f)
			if !it.IsPod() {
				byTemplate[it.TemplateOf] = f
			}
			continue
		}

		// A running Pod joins the family of each controller from whose current template it was built.
		mayHaveChangedSinceAdmission := it.Generation > 1 || it.Gated
		if mayHaveChangedSinceAdmission {
			continue
		}
		controllers := r.Inventory.ControllersOf(it.Subject)
		for i, t := range controllers {
			// IsBuiltFrom checks the last controller of the list, which is t.
			isCurrent := inventory.IsBuiltFrom(it.Subject, controllers[:i+1]) || t.HasCurrentDaemonPod(it.Subject)
			if f := byTemplate[t]; f != nil && isCurrent {
				f.pods = append(f.pods, it)
			}
		}
	}
	return all
}

func (f *family) isDaemonSet() bool { return podrequest.IsDaemonTemplate(f.template.Request) }

// difference returns the node constraints that pod has and base lacks. For a DaemonSet it ignores the node affinity,
// because the controller itself replaces that to pin each Pod to its node.
func (f *family) difference(base, pod *corev1.PodSpec) constraints.Additions {
	added := constraints.Added(base, pod)
	added.Affinity = added.Affinity && !f.isDaemonSet()
	return added
}

// addedTo returns the constraints of a Pod that come neither from the template nor from built-in admission.
// The caller must have removed the injected classes from pod.
func (f *family) addedTo(c *inventory.Cluster, pod *corev1.PodSpec) constraints.Additions {
	expected := podrequest.Pod(f.template.Request, f.template.FullSpec)
	if f.difference(&expected.Spec, pod).IsEmpty() {
		return constraints.Additions{}
	}

	// The Pod has more than its template. Apply built-in admission to the template, and compare again.
	expected = expected.DeepCopy()
	admission := podmodel.Admit(expected, c.State)
	if _, unread := admission.UnreadKinds["RuntimeClass"]; unread { // the RuntimeClass may explain the difference
		return constraints.Additions{}
	}
	return f.difference(&expected.Spec, pod)
}

// specWithoutInjection returns the spec of a running Pod without its injected classes. The caller must not modify it.
func specWithoutInjection(it *Item) *corev1.PodSpec {
	pod := it.ExistingPod()
	if pod.Annotations[affinityclass.InjectedAnnotation] != "" {
		pod = nextpod.WithoutInjection(pod)
	}
	return &pod.Spec
}

// assumeAdditions assumes that the next Pod gets what a running Pod got. It records the additions in the plugins of
// the template, and stops at the first Pod whose additions matter.
//
// It replaces the Review of the template only if that makes the template pass. It never makes the verdict worse,
// because a running Pod that violates its class has its own verdict, which reports the violation.
func (f *family) assumeAdditions(ctx context.Context, e *evaluate.Evaluator, r *Admission) {
	template := f.template
	for i, it := range f.pods {
		repeatsPrevious := i > 0 && (it.Request == f.pods[i-1].Request || it.Review == f.pods[i-1].Review)
		if repeatsPrevious || it.Review.Verdict.Reason == review.Exempt {
			continue
		}

		pod := specWithoutInjection(it)
		added := f.addedTo(r.Cluster, pod)
		onlyPodPasses := !it.Review.Verdict.HasViolation() && template.Review.Verdict.HasViolation()
		// The Pod of a DaemonSet is pinned to one node, so its constraints cannot stand for the template.
		if onlyPodPasses && !f.isDaemonSet() {
			revised := f.reviewAs(ctx, e, r, pod)
			if !revised.Verdict.HasViolation() {
				// Keep the new verdict, but restore the spec that reviewAs has changed. NextPod starts from that spec,
				// and copies the additions from a running Pod itself.
				revised.Evaluated.Pod.Spec = f.asWritten.Evaluated.Pod.Spec
				template.setReview(r.Cluster, revised)
			}
		}

		if added.IsEmpty() {
			continue
		}
		template.plugins = f.describe(r, added, it.Review.Verdict)
		if template.plugins.Needed || template.plugins.Violates {
			return
		}
	}
}

// reviewAs evaluates the template with the node constraints of a Pod.
func (f *family) reviewAs(ctx context.Context, e *evaluate.Evaluator, r *Admission, pod *corev1.PodSpec) *Review {
	mutated := *f.template.Subject
	mutated.Request = new(*mutated.Request)

	spec := mutated.Request.Pod.Spec.PodSpec()
	constraints.CopyNodeConstraints(&spec, pod)
	mutated.Request.Pod.Spec.Constraints = affinityclass.ConstraintsOf(&spec)

	// The template keeps its own tolerations. The Pod can lack one only because its injection record, which a tenant
	// can forge, claims it. Dropping that toleration would hide a denial for reserved nodes.
	tolerations := slices.Clone(spec.Tolerations)
	for _, own := range f.template.PlacementSpec().Tolerations {
		isKept := slices.ContainsFunc(tolerations, func(t corev1.Toleration) bool { return t.MatchToleration(&own) })
		if !isKept {
			tolerations = append(tolerations, own)
		}
	}
	mutated.Request.Pod.Spec.Tolerations = tolerations
	return reviewSubject(ctx, e, r.Inventory, &mutated)
}

// describe reports whether the template needs the added constraints, or violates its class because of them.
// It compares three verdicts:
//
//   - v is the verdict on a Pod that has the constraints.
//   - f.asWritten has the verdict on the template without them.
//   - f.template.Review starts as f.asWritten. If the constraints make the template pass, the caller must have
//     replaced it with the passing Review before this call.
func (f *family) describe(r *Admission, added constraints.Additions, v *review.Verdict) *Plugins {
	if added.IsEmpty() {
		return &Plugins{}
	}

	violatesAsWritten := f.asWritten.Verdict.HasViolation()
	passesOnlyWithAdditions := violatesAsWritten && !f.template.Review.Verdict.HasViolation()
	return &Plugins{
		Added:      added,
		Annotation: annotationThatAdds(r.Cluster, f.template.Object.Namespace, added),
		Needed:     !v.HasViolation() && (passesOnlyWithAdditions || f.gainsNodes(r, added.Tolerations)),
		Violates:   v.HasViolation() && len(v.Violations) > 0 && !violatesAsWritten,
	}
}

// gainsNodes reports whether added tolerations let the template use more nodes of its class.
func (f *family) gainsNodes(r *Admission, added []corev1.Toleration) bool {
	limit := r.LimitOf(f.template)
	if len(added) == 0 || !limit.HasClasses() {
		return false
	}

	own := f.asWritten.Evaluated.Pod.Spec.Tolerations
	if injection := f.asWritten.NextVerdict.Facts.Injection; injection != nil {
		own = slices.Concat(own, injection.Tolerations)
	}
	all := slices.Concat(own, added)

	var anywhere nodeaffinity.RequiredNodeAffinity
	return slices.ContainsFunc(r.Cluster.Nodes(), func(node *corev1.Node) bool {
		return limit.Has(node) && !constraints.NodeAccepts(node, own, anywhere) && constraints.NodeAccepts(node, all, anywhere)
	})
}
