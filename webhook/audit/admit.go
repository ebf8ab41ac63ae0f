package audit

import (
	"cmp"
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit/internal/assumed"
	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/owners"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/internal/walk"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file holds steps 1 to 3 of the pipeline: the controller builds the Pod, built-in admission
// changes it, and the affinity webhook mutates and validates it.

// evaluation is the result of admission for a Pod or template.
type evaluation struct {
	request *review.Request
	verdict review.Verdict
	// next is the verdict on a new Pod. It differs from verdict only for a Pod with scheduling gates.
	next *review.Verdict
	// top is the top-level owner below the release. It is zero if there is none, and topOwner is nil
	// if it could not be read.
	top      Object
	topOwner *lineage.Object
}

// admit evaluates a subject. An existing Pod stands for a new Pod of its revision, so the result
// includes what other mutating webhooks add.
func (e *Evaluator) admit(ctx context.Context, s *subject) *evaluation {
	found := &evaluation{request: new(*s.request)} // the Evaluator writes to the request
	request := found.request
	if found.next = &found.verdict; s.failure != nil {
		found.verdict = *s.failure
		return found
	}
	if request.Stored {
		request.Pod.Metadata.Name, request.Pod.Metadata.UID = s.object.Name, s.uid
		request.Devices = func() []string { return fixbuilder.DevicesOf(&podrequest.Pod(request, s.needs).Spec) }
		if len(e.nodes()) == 0 && slices.Equal(affinityclass.PinnedNodes(new(request.Pod.Spec.PodSpec())), []string{s.node}) {
			request.Pod.Spec.NodeName = s.node // a pinned Pod that runs can be evaluated without reading its node
		}
	} else if s.needs != nil {
		request.Pod.Spec.Tolerations = e.admittedTolerations(request, s.needs)
	}
	if e.otherCreator != "" && e.isCreatorOpen(request) {
		e = e.withCreator(e.otherCreator)
		if request.Template != nil && len(request.Pod.Spec.SchedulingGates) == 0 { // exemptions do not cover Pods with scheduling gates
			request.Maker = podrequest.ControllerKind(request)
		}
	}
	found.verdict = e.Verdict(ctx, request)
	if podrequest.IsGated(request) && !podrequest.IsScheduledAsIs(request) {
		found.next = new(e.verdictOnCreation(ctx, new(*request)))
	}
	if t := s.templates; t != nil && t.Owner.Object.GroupKind == daemonSetKind && (found.verdict.Wrong() || t.status.Missing > 0) {
		e.admitDaemonPods(ctx, found, s)
	}
	found.top, found.topOwner = topOf(request.Subject(), e.Lineage(ctx, request.Subject()))
	return found
}

// evaluatorFor returns the Evaluator for a subject. No exemption covers a Pod that is created with
// scheduling gates. An existing Pod may have lost those, so its template decides.
func (s *scan) evaluatorFor(of *subject) *Evaluator {
	if !of.request.Stored || len(s.scanner.state.Policy().Exemptions()) == 0 {
		return s.evaluator
	}
	for _, t := range s.scanner.controllersOf(of) {
		if len(t.requests) == 1 && len(t.requests[0].Pod.Spec.SchedulingGates) > 0 {
			e := s.evaluator.withCreator(assumed.AnyUser)
			e.otherCreator = ""
			return e
		}
	}
	return s.evaluator
}

// withLikelyPin returns an existing Pod as a pinned one if its template sets its spec.nodeName, or if it is a
// host Pod without an owner on a reserved node, as the helper of a volume provisioner is. The Pod alone does
// not show whether the scheduler chose its node.
func (s *scan) withLikelyPin(pod *subject) *subject {
	isScheduledPod := pod.request.Stored && pod.request.Template == nil && pod.node != ""
	if !isScheduledPod || pod.request.Pod.Spec.NodeName != "" || decoded.Required(&pod.request.Pod) != nil {
		return pod
	}
	pins := func(t *Templates) bool { return len(t.requests) == 1 && t.requests[0].Pod.Spec.NodeName == pod.node }
	isHelper := pod.request.Pod.Spec.Host && len(pod.request.Pod.Metadata.OwnerReferences) == 0 &&
		s.evaluator.reservedFor(pod.object.Namespace, pod.node, &review.Verdict{}) != ""
	if !isHelper && !slices.ContainsFunc(s.scanner.controllersOf(pod), pins) {
		return pod
	}
	pinned := *pod
	pinned.request = new(*pod.request)
	pinned.request.Pod.Spec.Affinity = constraints.PinnedTo(pod.node, podrequest.Pod(pod.request, nil))
	return &pinned
}

// isCreatorOpen reports whether the creator of the request's Pods cannot be inferred.
func (e *Evaluator) isCreatorOpen(request *review.Request) bool {
	controller := podrequest.ControllerKind(request)
	return !e.options.Running || controller == nil || review.Creators(*controller) == nil
}

// admittedTolerations returns the tolerations of a template after built-in admission. It leaves out
// those that the Reviewer accounts for itself: the RuntimeClass's, and the default ones, which expire.
func (e *Evaluator) admittedTolerations(template *review.Request, needs *corev1.PodSpec) []corev1.Toleration {
	pod, own := podrequest.Pod(template, needs).DeepCopy(), template.Pod.Spec.Tolerations
	pod.Spec.RuntimeClassName = nil
	podmodel.Admit(pod, e.state)
	added := slices.DeleteFunc(pod.Spec.Tolerations[len(own):], func(t corev1.Toleration) bool { return t.TolerationSeconds != nil })
	return append(slices.Clip(own), added...)
}

func rankOf(v *review.Verdict) review.Rank { return review.RankOf(v.Kind, v.Message) }

// topOf returns the last owner below the first release of a walk. If the walk could not read that
// owner's controller, it returns the controller's identity and no object.
func topOf(start *lineage.Object, outcome lineage.Outcome) (top Object, owner *lineage.Object) {
	owner = start
	for _, hop := range walk.Chain(outcome) {
		next := hop.Object
		if hop.Bypassed != nil {
			next = hop.Bypassed
		}
		if next == nil || next.GroupKind == lineage.HelmRelease {
			break
		}
		if next != start {
			top = Object{schema.GroupVersion{Group: next.Group, Version: "v1"}.String(), next.Kind, start.Namespace, next.Name}
			if at := slices.IndexFunc(owner.Owners, func(ref metav1.OwnerReference) bool { return ref.UID == next.UID }); at >= 0 {
				top.APIVersion = owner.Owners[at].APIVersion
			}
		}
		if owner = next; hop.Bypassed != nil {
			break
		}
	}
	if _, failed := outcome.(lineage.Unknown); failed {
		if ref := owners.Controller(owner.Owners); ref != nil && ref.Kind != lineage.HelmRelease.Kind {
			return Object{ref.APIVersion, ref.Kind, start.Namespace, ref.Name}, nil
		}
	}
	return top, owner
}

// admitWithMutations evaluates again each template that violates its class, if a Pod that was built from
// it does not. Another webhook then adds the constraints, and is assumed to do the same for the next Pod.
func (s *scan) admitWithMutations(ctx context.Context) {
	violating := map[*Templates]*Standing{}
	for at := range s.all {
		if st := &s.all[at]; !st.isPod() && st.subject.needs != nil && st.evaluation.verdict.Wrong() {
			violating[st.subject.templates] = st
		}
	}
	for at := 0; at < len(s.all) && len(violating) > 0; at++ {
		pod := &s.all[at]
		if !pod.isPod() || !isUnchanged(pod) || pod.evaluation.verdict.Wrong() || pod.evaluation.verdict.Reason == review.Exempt {
			continue
		}
		controllers := s.scanner.controllersOf(pod.subject)
		for i, t := range controllers {
			template := violating[t]
			if template == nil || !isBuiltFrom(pod.subject, controllers[:i+1]) {
				continue
			}
			delete(violating, t)
			mutated := *template.subject
			mutated.request = new(*mutated.request)
			running := &cmp.Or(podrequest.WithoutPastInjection(pod.subject.request), pod.subject.request).Pod.Spec
			mutated.request.Pod.Spec.Constraints = running.Constraints
			if e := s.evaluator.admit(ctx, &mutated); !e.verdict.Wrong() {
				revised := s.standingOf(template.subject, e)
				revised.Object, revised.subject = template.Object, template.subject
				e.request.Pod.Spec.Constraints = template.subject.request.Pod.Spec.Constraints // newPod adds the mutations itself
				*template = revised
			}
		}
	}
}

// isUnchanged reports whether an existing Pod still has the constraints that it was created with. Those
// of a Pod with scheduling gates can be changed.
func isUnchanged(pod *Standing) bool {
	return pod.subject.request.Stored && pod.subject.generation <= 1 && !pod.Gated
}
