package drain

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
)

// This file builds the Pod that a controller creates in place of an evicted one.

// unscheduledCopy returns a copy of a running Pod without its node and status. The copy keeps the
// UID, which tells package podmodel that it has already passed admission.
func unscheduledCopy(running *corev1.Pod) *corev1.Pod {
	running = running.DeepCopy()
	pod := &corev1.Pod{Spec: running.Spec, ObjectMeta: metav1.ObjectMeta{
		Namespace: running.Namespace, Name: running.Name, UID: running.UID, Generation: running.Generation,
		Labels: running.Labels, Annotations: running.Annotations, OwnerReferences: running.OwnerReferences,
	}}
	pod.Spec.NodeName, pod.Spec.EphemeralContainers = "", nil
	return pod
}

// revertInjection removes the classes that were injected into a Pod, according to its annotation.
func revertInjection(pod *corev1.Pod) {
	affinityclass.RecordedInjection(pod.Annotations).Revert(pod)
	delete(pod.Annotations, affinityclass.InjectedAnnotation)
}

// newPod returns the Pod that the workload creates in place of evicted. It has the evicted Pod's name
// and owner.
func (w *owner) newPod(evicted *corev1.Pod) *corev1.Pod {
	template, ref := w.Spec.Template.DeepCopy(), metav1.GetControllerOfNoCopy(evicted)
	pod := &corev1.Pod{Spec: template.Spec, ObjectMeta: metav1.ObjectMeta{Namespace: evicted.Namespace, Labels: template.Labels, Annotations: template.Annotations}}
	controller := podmodel.Controller{APIVersion: ref.APIVersion, Kind: ref.Kind, Name: ref.Name, Revision: w.Status.UpdateRevision, ClaimTemplates: w.Spec.VolumeClaimTemplates}
	controller.SetFields(pod, evicted.Name)
	pod.OwnerReferences = evicted.OwnerReferences
	return pod
}
