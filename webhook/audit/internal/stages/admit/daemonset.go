package admit

import (
	"cmp"
	"context"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/evaluate"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// The controller of a DaemonSet chooses the nodes from the stored template, before any admission, and creates
// one Pod that is pinned to each.

// maxDaemonPodBytes limits the Pods that are built for one DaemonSet, because a tenant chooses their size.
const maxDaemonPodBytes = 48 << 20

// daemonTemplate returns a copy of a template as the controller matches it against nodes.
func daemonTemplate(template *inventory.Subject) *corev1.Pod {
	pod := podrequest.Pod(template.Request, template.Needs).DeepCopy()
	podmodel.MakeDaemonPod(&pod.Spec, "")
	return pod
}

// reviewDaemonPod evaluates the Pod that the controller builds for a node. template has the constraints.
func reviewDaemonPod(ctx context.Context, e *evaluate.Evaluator, of *inventory.Subject, template *corev1.Pod, node string) *Review {
	owner := of.Request.Template.Owner
	request, v := &review.Request{Namespace: owner.Namespace, Pod: of.Request.Pod}, review.Verdict{Kind: review.Allowed}
	pod := &request.Pod
	pod.Metadata.Name, pod.Metadata.GenerateName = "", owner.Name+"-"
	pod.Metadata.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: owner.Kind, Name: owner.Name, UID: owner.UID, Controller: new(true)}}
	pod.Spec.NodeSelector, pod.Spec.Affinity, pod.Spec.Tolerations = template.Spec.NodeSelector, constraints.PinnedTo(node, template), template.Spec.Tolerations
	pod.Spec.Tolerations = admittedTolerations(e.State, request, of.Needs)
	if owner.UID != "" { // no Pod can refer to a DaemonSet that is not stored, so only its template has a verdict
		*pod, _ = podrequest.Completed(*pod) // the verdict reports missing terms
		v = e.Verdict(ctx, request)
	}
	return &Review{Request: request, Verdict: &v, Next: &v}
}

// verdictOfDaemonPods returns the verdict on the template of a DaemonSet, revised by those on its Pods.
func verdictOfDaemonPods(ctx context.Context, e *evaluate.Evaluator, of *inventory.Subject, template *review.Verdict) *review.Verdict {
	if of.Request.Template.Owner.UID == "" || template.Kind == review.Unknown || template.Reason == review.RuntimeClassRejected {
		return template
	}
	pod := daemonTemplate(of)
	var worst *review.Verdict
	for _, node := range constraints.DaemonNodes(ctx, pod, e.Nodes()) {
		if v := reviewDaemonPod(ctx, e, of, pod, node.Name).Verdict; worst == nil || evaluate.RankOf(v) > evaluate.RankOf(worst) {
			worst = v
		}
		if !worst.Admits() || ctx.Err() != nil {
			break
		}
	}
	if worst == nil || worst.Reason == review.Gated || evaluate.RankOf(worst) == evaluate.RankOf(template) {
		return template
	}
	worst.Facts.InjectionPatch = template.Facts.InjectionPatch // the Pod's patch is only for its node
	return worst
}

// buildDaemonPods decides which Pods the DaemonSets of a workload would have. An existing Pod has a
// replacement only if its node is chosen again.
func buildDaemonPods(ctx context.Context, e *evaluate.Evaluator, r *Result, w *Workload) {
	existing := map[string]*Item{} // by node
	for _, it := range w.Items {
		if !it.IsDaemonPod() {
			continue
		}
		if _, class := r.redelivery(it); it.Replacement != it || it.Before != nil || class != nil {
			it.Replacement = nil // it does not show what the template is now
		}
		if it.Node != "" {
			existing[it.Node] = it
		} else if pinned := affinityclass.PinnedNodes(new(it.Request.Pod.Spec.PodSpec())); len(pinned) == 1 {
			existing[pinned[0]] = it
		}
	}
	template := cmp.Or(w.Items...)
	isDaemonSet := template != nil && !template.IsPod() && podrequest.IsDaemonTemplate(template.Request) && !template.Templates.Controlled
	if !isDaemonSet || !r.ReachesScheduler(template) || len(e.Nodes()) == 0 {
		return
	}
	pod := r.NextPod(Replica{Of: template}, WithPolicy)
	chosen, injected := constraints.DaemonNodes(ctx, pod, e.Nodes()), affinityclass.RecordedInjection(pod.Annotations)
	if len(chosen) == 0 {
		w.DaemonPods = []*Item{template} // the scheduler's filters then show why
	}
	remaining := maxDaemonPodBytes / inventory.EstimateSize(&template.Request.Pod, &template.PodDetails)
	for _, node := range chosen {
		it := existing[node.Name]
		delete(existing, node.Name)
		// A Pod's record does not distinguish the tolerations of its template from those that were added to it.
		if it != nil && it.Replacement == it && (injected == nil || len(injected.Tolerations) == 0) {
			continue
		}
		remaining--
		if remaining < 0 || ctx.Err() != nil {
			w.TooManyDaemonPods = true
			return
		}
		built := new(*template)
		built.Subject = new(*template.Subject)
		built.Node, built.Replacement, built.Review = node.Name, built, reviewDaemonPod(ctx, e, template.Subject, pod, node.Name)
		if it != nil {
			it.Replacement = built
		} else if r.ReachesScheduler(built) {
			w.DaemonPods = append(w.DaemonPods, built)
		}
	}
	for _, it := range existing {
		it.Replacement, it.Deleted = nil, true
	}
}
