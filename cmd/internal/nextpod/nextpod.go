// Package nextpod builds the Pod that a workload's controller creates next, and decides whether a running Pod
// comes from the current template. The scan, drain, maintain, preview and status all use it.
package nextpod

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
)

// Spec says which Pod to build from a template. Every field is optional.
type Spec struct {
	Controller *podmodel.Controller // sets the name, the owner, the controller's labels and the claims
	Name       string
	Sample     Sample
}

// Sample is a running Pod of the workload, which shows what other mutating webhooks add.
type Sample struct {
	Pod          *corev1.Pod // without its injected classes
	SameTemplate bool        // it was built from the template as it is now
	// Template is the template that Pod was built from, if SameTemplate is false. What Pod has from it is not copied.
	// If that template is not known, pass the labels and the spec of Pod, because any of them may come from it.
	Template *corev1.PodTemplateSpec
}

// Build turns pod, which must be a copy of a template, into the next Pod. It uses admission only to interpret
// spec.Sample. The caller then applies admission to the result.
func Build(pod *corev1.Pod, spec Spec, admission podmodel.Source) {
	if spec.Controller != nil {
		spec.Controller.SetFields(pod, spec.Name)
	}

	sample := spec.Sample
	if sample.Pod == nil {
		return
	}
	if !sample.SameTemplate && sample.Template != nil {
		sample.Pod = withoutRemovals(sample.Pod, sample.Template, &pod.Spec)
	}
	podmodel.KeepMutations(pod, sample.Pod, sample.SameTemplate, admission)
}

// PinToNode changes a Pod as the DaemonSet controller does. The controller replaces the required node affinity,
// and any toleration that matches one of its own.
//
// PinToNode edits spec in place. It first removes what the controller replaces, and then lets MakeDaemonPod
// add the controller's version.
func PinToNode(spec *corev1.PodSpec, node string) {
	// Run MakeDaemonPod on an empty spec to learn which tolerations the controller adds.
	added := corev1.PodSpec{HostNetwork: spec.HostNetwork}
	podmodel.MakeDaemonPod(&added, "")
	spec.Tolerations = slices.DeleteFunc(slices.Clone(spec.Tolerations), func(own corev1.Toleration) bool {
		return slices.ContainsFunc(added.Tolerations, func(t corev1.Toleration) bool { return t.MatchToleration(&own) })
	})

	spec.Affinity = spec.Affinity.DeepCopy()
	if spec.Affinity != nil && spec.Affinity.NodeAffinity != nil {
		spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution = nil
	}

	podmodel.MakeDaemonPod(spec, node)
}

// WithoutInjection returns a copy of a Pod without the injected classes and their record. It returns nil for nil.
func WithoutInjection(pod *corev1.Pod) *corev1.Pod {
	if pod == nil {
		return nil
	}
	original := pod.DeepCopy()
	affinityclass.RecordedInjection(pod.Annotations).Revert(original)
	delete(original.Annotations, affinityclass.InjectedAnnotation)
	return original
}
