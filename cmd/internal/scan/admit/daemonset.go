package admit

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file imitates the DaemonSet controller. That controller chooses the nodes from the stored template, before any
// admission, and creates one Pod that is pinned to each. Run (admit.go) uses the file twice: verdictOfDaemonPods
// refines the verdict on the template, and planDaemonPods later builds the Pods that a restart would create.

// maxDaemonPodBytes limits the Pods that are built for one DaemonSet, because a tenant chooses their size.
const maxDaemonPodBytes = 48 << 20

// daemonTemplate returns a copy of a template as the controller matches it against nodes.
func daemonTemplate(template *inventory.Subject) *corev1.Pod {
	pod := podrequest.Pod(template.Request, template.FullSpec).DeepCopy()
	const noNode = "" // add the controller's tolerations, but do not pin the Pod
	podmodel.MakeDaemonPod(&pod.Spec, noNode)
	return pod
}

// reviewDaemonPod evaluates the Pod that the controller of a DaemonSet builds for a node. The Pod takes its node
// constraints from template, and everything else from daemonSet.
func reviewDaemonPod(ctx context.Context, e *evaluate.Evaluator, daemonSet *inventory.Subject, template *corev1.Pod, node string) *Review {
	owner := daemonSet.Request.Template.Owner
	request := &review.Request{Namespace: owner.Namespace, Pod: daemonSet.Request.Pod}

	pod := &request.Pod
	pod.Metadata.Name = ""
	pod.Metadata.GenerateName = owner.Name + "-"
	pod.Metadata.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: owner.Kind, Name: owner.Name, UID: owner.UID, Controller: new(true)}}
	pod.Spec.NodeSelector = template.Spec.NodeSelector
	pod.Spec.Affinity = constraints.PinnedTo(node, template)

	// admittedTolerations reads the template's tolerations from the request, and adds those of built-in admission.
	pod.Spec.Tolerations = template.Spec.Tolerations
	pod.Spec.Tolerations = admittedTolerations(e.State, request, daemonSet.FullSpec)

	// No Pod can refer to a template that is not stored yet. Its Pods count as allowed, and only the template is evaluated.
	v := review.Verdict{Kind: review.Allowed}
	if !daemonSet.Request.Template.IsBeingWritten() {
		// Add the terms for the binary affinity annotation. If that fails, the verdict reports that they are missing.
		*pod, _ = podrequest.Completed(*pod)
		v = e.Verdict(ctx, request)
	}
	return &Review{Evaluated: request, Verdict: &v, NextVerdict: &v}
}

// verdictOfDaemonPods returns the worst verdict on the Pods of a DaemonSet. It returns ofTemplate, the verdict on
// its template, if the Pods cannot be evaluated or their verdict is neither better nor worse.
func verdictOfDaemonPods(ctx context.Context, e *evaluate.Evaluator, daemonSet *inventory.Subject, ofTemplate *review.Verdict) *review.Verdict {
	apiServerRejectsPods := ofTemplate.Reason == review.RuntimeClassRejected
	if daemonSet.Request.Template.IsBeingWritten() || ofTemplate.Kind == review.Unknown || apiServerRejectsPods {
		return ofTemplate
	}

	pod := daemonTemplate(daemonSet)
	var worst *review.Verdict
	for _, node := range constraints.DaemonNodes(ctx, pod, e.Nodes()) {
		v := reviewDaemonPod(ctx, e, daemonSet, pod, node.Name).Verdict
		if worst == nil || evaluate.RankOf(v) > evaluate.RankOf(worst) {
			worst = v
		}
		if !worst.Admits() || ctx.Err() != nil {
			break
		}
	}

	if selectsNoNode := worst == nil; selectsNoNode {
		return ofTemplate
	}

	awaitsGateRemoval := worst.Reason == review.Gated // the real verdict on the Pods comes later
	// The API server sends only the template of a node agent to the webhook, and not its Pods.
	onlyTemplateShowsProblem := worst.Reason == review.NodeAgent && ofTemplate.HasViolation()
	isEquallySevere := evaluate.RankOf(worst) == evaluate.RankOf(ofTemplate)
	if awaitsGateRemoval || onlyTemplateShowsProblem || isEquallySevere {
		return ofTemplate
	}
	worst.Facts.InjectionPatch = ofTemplate.Facts.InjectionPatch // the Pod's patch is only for its node
	return worst
}

// planDaemonPods decides which Pods the controller of a DaemonSet would replace, add and delete.
//
// For example, a DaemonSet has Pods on the nodes a and b, and its template now selects b and c. The Pod on a is
// marked as Deleted, the Pod on b gets a Replacement, and a Pod for c is added to w.DaemonPods.
//
// It sets the Replacement of each existing Pod to one of three values:
//
//   - the Pod itself, if a new Pod can be modelled as a copy of it;
//   - another Item, which step 3 builds from the template for the Pod's node;
//   - nil, if the Pod would be deleted or no new Pod could be built.
func planDaemonPods(ctx context.Context, e *evaluate.Evaluator, r *Admission, w *Workload) {
	// 1. Index the existing Pods by node. Clear the Replacement of each Pod that may differ from the template from
	// which new Pods would be built. Step 3 builds a new Pod for it.
	existing := map[string][]*Item{} // a node has two Pods during a rollout with maxSurge
	for _, it := range w.Items {
		if !it.IsDaemonPod() {
			continue
		}

		awaitsClass := r.chartAwaitsClass(it) // Flux is yet to render its chart with another class
		isStale := it.Replacement != it       // it comes from an older template, which is then its Replacement
		mayDifferFromTemplate := isStale || it.IsReplacedByChange() || awaitsClass
		if mayDifferFromTemplate {
			it.Replacement = nil
		}

		if node := it.DaemonNode(); node != "" {
			existing[node] = append(existing[node], it)
		}
	}

	// 2. Choose the nodes from the template.
	template := w.Representative()
	hasDaemonTemplate := template != nil && !template.IsPod() && podrequest.IsDaemonTemplate(template.Request)
	isTopLevelDaemonSet := hasDaemonTemplate && !template.TemplateOf.Controlled
	if !isTopLevelDaemonSet || !r.ReachesScheduler(template) || len(e.Nodes()) == 0 {
		return
	}
	pod := r.NextPodOf(template)
	chosen := constraints.DaemonNodes(ctx, pod, e.Nodes())
	if len(chosen) == 0 {
		// Let the restart stage try to schedule the template itself, so that it reports why no node suits it.
		w.DaemonPods = []*Item{template}
	}

	// 3. Build a Pod for each chosen node, unless the new Pod can be a copy of the existing one.
	//
	// A Pod's injection record does not distinguish the tolerations that were injected into its template from those
	// that were injected into the Pod itself. If the template has injected tolerations, the existing Pod therefore
	// cannot show which tolerations a new Pod would get, and a Pod is built for every node.
	injected := affinityclass.RecordedInjection(pod.Annotations)
	hasInjectedTolerations := injected != nil && len(injected.Tolerations) > 0
	// remaining is the number of Pods that may still be built.
	remaining := maxDaemonPodBytes / inventory.EstimateSize(&template.Request.Pod, &template.PodDetails)
	for _, node := range chosen {
		hasPod := len(existing[node.Name]) > 0
		uncopied := slices.DeleteFunc(existing[node.Name], func(old *Item) bool { return old.Replacement == old && !hasInjectedTolerations })
		delete(existing, node.Name)
		if hasPod && len(uncopied) == 0 {
			continue
		}

		remaining--
		if remaining < 0 || ctx.Err() != nil {
			w.TooManyDaemonPods = true
			return
		}

		// Copy the template's Item and its Subject, because Node is set only in the copy.
		built := new(*template)
		built.Subject = new(*template.Subject)
		built.Node = node.Name
		built.Review = reviewDaemonPod(ctx, e, template.Subject, pod, node.Name)
		built.Replacement = built
		for _, old := range uncopied {
			old.Replacement = built
		}
		if !hasPod && r.ReachesScheduler(built) {
			w.DaemonPods = append(w.DaemonPods, built)
		}
	}

	// 4. The Pods that are left in existing are on nodes that were not chosen.
	for _, pods := range existing {
		for _, it := range pods {
			it.Replacement = nil
			it.Deleted = true
			it.clearViolation()
		}
	}
}

// clearViolation admits a Pod whose DaemonSet would create no other Pod on its node. A verdict is about that next Pod,
// so there is nothing to deny. The Pod is still reported if it runs outside its class or on a reserved node.
func (it *Item) clearViolation() {
	awaitsVerdict := it.Gated // the removal of its gates is reviewed
	if !it.Review.Verdict.HasViolation() || awaitsVerdict {
		return
	}

	allowed := &review.Verdict{Kind: review.Allowed, Facts: *it.Facts()}
	allowed.Facts.ReservedNodesOnly = false
	it.Review = new(*it.Review) // similar Pods share one
	it.Review.Verdict, it.Review.NextVerdict = allowed, allowed
	if it.Governed {
		outdated := it.Outdated
		it.Effect = Governed(allowed)
		it.Outdated = outdated
	}
}
