package audit

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file builds the next Pod of a workload, as the scheduler would get it.

// variant selects how much of the policy a new Pod has.
type variant int

const (
	withPolicy    variant = iota
	withoutPolicy         // nothing is injected or delivered
	withoutClass          // the constraints that its author wrote to satisfy the class are removed too
)

// reachesScheduler reports whether a new Pod would be admitted, now or once its chart has the class.
func (s *scan) reachesScheduler(st *Standing) bool {
	from := st.replacement
	if from == nil || from.subject.failure != nil {
		return false
	}
	_, class := s.redelivery(from)
	return from.Verdict == review.NotGoverned || from.evaluation.next.Admits() || class != nil
}

// newPod returns the next Pod of a replica, which the caller may modify. For the template of a DaemonSet,
// it returns the Pod by which the controller chooses the nodes.
func (s *scan) newPod(r replica, with variant) *corev1.Pod {
	pod, _ := s.buildPod(r, with)
	return pod
}

// buildPod implements newPod, and also returns the result of built-in admission.
func (s *scan) buildPod(r replica, with variant) (*corev1.Pod, podmodel.Result) {
	from := cmp.Or(r.of.replacement, r.of)
	request, v := from.evaluation.request, from.evaluation.next
	mutated := from.Reason != "" // the namespace is governed
	var pod *corev1.Pod
	var admission podmodel.Result
	switch {
	case with == withPolicy && podrequest.IsScheduledAsIs(request):
		return from.subject.existingPod().DeepCopy(), admission
	case request.Stored:
		pod = s.podLike(from, r)
		admission = podmodel.Admit(pod, s.scanner.state)
	case podrequest.IsDaemonTemplate(request):
		pod, mutated = daemonTemplate(from.subject), mutated && request.Template.Owner.UID == ""
		if with != withPolicy || mutated && v.Facts.Reverted != nil {
			affinityclass.RecordedInjection(pod.Annotations).Revert(pod)
		}
	default:
		pod = podrequest.Pod(request, from.subject.needs).DeepCopy()
		// The node of a DaemonSet's Pod was chosen with the injection in its template, so the Pod keeps
		// that even without the policy.
		if mutated && (with == withPolicy || !podrequest.IsDaemonTemplate(from.subject.request)) {
			v.Facts.Reverted.Revert(pod)
		}
		if t := from.subject.templates; t != nil {
			s.completePod(pod, t, r)
		}
		admission = podmodel.Admit(pod, s.scanner.state)
	}
	s.applyClasses(pod, from, with, mutated)
	if !podrequest.IsDaemonTemplate(request) {
		admission.AssumeTolerations(pod, s.scanner.state)
	}
	return pod.DeepCopy(), admission
}

// podLike returns the Pod that a controller creates in place of one of its current revision. It is a copy
// of that Pod, unless the template is known to be its source.
func (s *scan) podLike(st *Standing, r replica) *corev1.Pod {
	template := st.Workload.template()
	if template == nil || !template.subject.templates.status.RollsOut || podrequest.IsDaemonTemplate(template.subject.request) || template.subject.templates.KeepsRevision(st.Object.Name) {
		return asCreated(st.subject)
	}
	pod := podrequest.Pod(template.subject.request, template.subject.needs).DeepCopy()
	s.completePod(pod, template.subject.templates, r)
	return pod
}

// asCreated returns a copy of an existing Pod without its node and without the injected classes. It has a
// UID, which tells package podmodel that it has passed admission.
func asCreated(existing *subject) *corev1.Pod {
	pod := existing.existingPod().DeepCopy()
	pod.UID, pod.Spec.NodeName, pod.DeletionTimestamp = cmp.Or(pod.UID, "stored"), "", nil
	affinityclass.RecordedInjection(pod.Annotations).Revert(pod)
	return pod
}

// completePod adds to a copy of a template what its controller adds, and what other webhooks have added to
// a running Pod of the workload.
func (s *scan) completePod(pod *corev1.Pod, t *Templates, r replica) {
	owner := t.Owner.Object
	builder := podmodel.Controller{APIVersion: t.Owner.APIVersion, Kind: owner.Kind, Name: owner.Name, Revision: r.revision, ClaimTemplates: t.status.ClaimTemplates}
	builder.SetFields(pod, cmp.Or(r.name, r.of.Object.Name))
	sample := r.sample
	if r.of.isPod() {
		sample = r.of
	}
	if sample == nil || sample.subject.existingPod().Spec.Containers == nil {
		return
	}
	running := asCreated(sample.subject)
	sameTemplate := !sample.older && sample.subject.stored == nil && !r.of.older && owner.GroupKind != daemonSetKind &&
		(owner.GroupKind != cronJobKind || isBuiltFrom(sample.subject, s.scanner.controllersOf(sample.subject)))
	podmodel.KeepMutations(pod, running, sameTemplate, s.scanner.state)
}

// applyClasses adds to a Pod the classes that its chart or the webhook would, or removes them.
func (s *scan) applyClasses(pod *corev1.Pod, from *Standing, with variant, mutated bool) {
	v := from.evaluation.next
	previous, class := s.redelivery(from)
	for _, old := range previous {
		constraints.RemoveClass(pod, old, true)
	}
	if with == withPolicy {
		if delivered, err := affinityclass.Inject(pod, class...); err == nil && delivered != nil {
			delivered.TopologySpread = nil // a chart spreads by its own labels, if at all
			delivered.Apply(pod)
		}
		if mutated {
			constraints.InjectRevision(pod, v.Facts.Injection)
		}
		return
	}
	// Where injection is on, nobody has to repeat the class in a template.
	namespace, _ := s.scanner.state.Policy().Namespace(pod.Namespace)
	for _, each := range s.diagnosis.limitOf(pod.Namespace, v).Classes {
		if each == s.classOfRelease(v.Facts.Release) || with == withoutClass && !namespace.Inject {
			constraints.RemoveClass(pod, each, false)
		}
	}
}

// classOfRelease returns the class that a release passes to its chart, now or once the server has
// processed the release. It returns nil if there is none.
func (s *scan) classOfRelease(release *lineage.Object) *affinityclass.Class {
	if release == nil {
		return nil
	}
	if _, governed := s.evaluator.Mode(release.Namespace); policy.Underived(release) && !governed {
		return nil
	}
	class, _ := s.scanner.state.Policy().Class(policy.OfRelease(release).Class)
	return class
}

// redelivery returns the classes that a Pod's chart has now and will have next, if Flux is yet to
// render it with another class or with a changed one.
func (s *scan) redelivery(from *Standing) (previous, next []*affinityclass.Class) {
	v := from.evaluation.next
	release := v.Facts.Release
	if release == nil || v.Reason == review.Exempt || v.Facts.Injection != nil && from.Reason != "" {
		return nil, nil
	}
	class := s.classOfRelease(release)
	if old := s.delivered[releaseName(release)]; old != nil && old != class {
		previous = append(previous, old)
	}
	if isChangingClass(release) {
		for _, name := range policy.OfRelease(release).Previous {
			if old, err := s.scanner.state.Policy().Class(name); err == nil {
				previous = append(previous, old)
			}
		}
	}
	if class != nil && (len(previous) > 0 || isChangingClass(release) || policy.Underived(release)) {
		next = append(next, class)
	}
	return previous, next
}
