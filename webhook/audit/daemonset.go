package audit

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file holds step 1 for a DaemonSet. Its controller chooses the nodes from the stored template,
// before any admission, and creates one Pod that is pinned to each.

// daemonTemplate returns a copy of a template as the controller matches it against nodes.
func daemonTemplate(template *subject) *corev1.Pod {
	pod := podrequest.Pod(template.request, template.needs).DeepCopy()
	podmodel.MakeDaemonPod(&pod.Spec, "")
	return pod
}

// admitDaemonPod evaluates the Pod that the controller builds for a node. template has the constraints.
func (e *Evaluator) admitDaemonPod(ctx context.Context, of *subject, template *corev1.Pod, node string) *evaluation {
	owner := of.request.Template.Owner
	found := &evaluation{request: &review.Request{Namespace: owner.Namespace, Pod: of.request.Pod}, verdict: review.Verdict{Kind: review.Allowed}}
	found.next = &found.verdict
	pod := &found.request.Pod
	pod.Metadata.Name, pod.Metadata.GenerateName = "", owner.Name+"-"
	pod.Metadata.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: owner.Kind, Name: owner.Name, UID: owner.UID, Controller: new(true)}}
	pod.Spec.NodeSelector, pod.Spec.Affinity, pod.Spec.Tolerations = template.Spec.NodeSelector, constraints.PinnedTo(node, template), template.Spec.Tolerations
	pod.Spec.Tolerations = e.admittedTolerations(found.request, of.needs)
	if owner.UID != "" { // no Pod can refer to a DaemonSet that is not stored, so only its template has a verdict
		*pod, _ = Completed(*pod) // the verdict reports missing terms
		found.verdict = e.Verdict(ctx, found.request)
	}
	return found
}

// admitDaemonPods revises the verdict on the template of a DaemonSet by those on its Pods.
func (e *Evaluator) admitDaemonPods(ctx context.Context, template *evaluation, of *subject) {
	if of.request.Template.Owner.UID == "" || template.verdict.Kind == review.Unknown || template.verdict.Reason == review.RuntimeClassRejected {
		return
	}
	pod := daemonTemplate(of)
	var worst *review.Verdict
	for _, node := range constraints.DaemonNodes(ctx, pod, e.nodes()) {
		if v := &e.admitDaemonPod(ctx, of, pod, node.Name).verdict; worst == nil || rankOf(v) > rankOf(worst) {
			worst = v
		}
		if !worst.Admits() || ctx.Err() != nil {
			break
		}
	}
	if worst != nil && worst.Reason != review.Gated && rankOf(worst) != rankOf(&template.verdict) {
		worst.Facts.InjectionPatch = template.verdict.Facts.InjectionPatch // the Pod's patch is only for its node
		template.verdict = *worst
	}
}

// buildDaemonPods decides which Pods the DaemonSets of a workload would have. An existing Pod has a
// replacement only if its node is chosen again. The Pods for other nodes are added to s.daemonPods.
func (s *scan) buildDaemonPods(ctx context.Context, record *WorkloadRecord) {
	existing := map[string]*Standing{} // by node
	template := record.Standings[0]
	if template.isPod() || !podrequest.IsDaemonTemplate(template.subject.request) || template.subject.templates.controlled || !s.reachesScheduler(template) {
		template = nil
	}
	for _, st := range record.Standings {
		if controller := podrequest.ControllerKind(st.subject.request); !st.isPod() || controller == nil || *controller != daemonSetKind {
			continue
		}
		if _, class := s.redelivery(st); st.replacement != st || st.subject.request.Template != nil || class != nil {
			st.replacement = nil // it does not show what the template is now
		}
		if st.Node != "" {
			existing[st.Node] = st
		} else if pinned := affinityclass.PinnedNodes(new(st.subject.request.Pod.Spec.PodSpec())); len(pinned) == 1 {
			existing[pinned[0]] = st
		}
	}
	if template == nil || len(s.evaluator.nodes()) == 0 {
		return
	}
	pod := s.newPod(replica{of: template}, withPolicy)
	chosen, injected := constraints.DaemonNodes(ctx, pod, s.evaluator.nodes()), affinityclass.RecordedInjection(pod.Annotations)
	if len(chosen) == 0 {
		s.daemonPods[template] = []*Standing{template} // the filters then tell why
	}
	remaining := maxPodBytes / estimateSize(&template.subject.request.Pod, &template.subject.podDetails)
	for _, node := range chosen {
		st := existing[node.Name]
		delete(existing, node.Name)
		// A Pod's record does not tell the tolerations of its template from those that were added to it.
		if st != nil && st.replacement == st && (injected == nil || len(injected.Tolerations) == 0) {
			continue
		}
		if remaining--; remaining < 0 || ctx.Err() != nil {
			template.doubt = placement.ErrTooMuch.Error()
			return
		}
		built := new(*template)
		built.Node, built.replacement, built.evaluation = node.Name, built, s.evaluator.admitDaemonPod(ctx, template.subject, pod, node.Name)
		if st != nil {
			st.replacement = built
		} else if s.reachesScheduler(built) {
			s.daemonPods[template] = append(s.daemonPods[template], built)
		}
	}
	for _, st := range existing {
		st.replacement, st.deleted = nil, true
	}
}

// collectDaemonPods gives the template of a DaemonSet the result of the first missing Pod that does not
// fit, and frees the others.
func (s *scan) collectDaemonPods(template *Standing) {
	built := s.daemonPods[template]
	delete(s.daemonPods, template)
	if at := slices.IndexFunc(built, func(st *Standing) bool { return st.unfit != nil }); at >= 0 {
		template.unfit, s.daemonPods[template] = built[at].unfit, []*Standing{built[at]}
		template.unfit.noDaemonNodes = built[at] == template
	}
}
