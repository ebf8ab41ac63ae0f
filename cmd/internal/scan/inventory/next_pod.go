package inventory

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file builds the Pod that a controller sends to the API server. The caller then applies admission to it.
//
// A rollout uses the template of the top-level workload: see admit.AdmitNextPod. A deleted or evicted Pod is
// replaced from the template of its direct controller, which may be older: see Replace. Both call Build.

// Build turns pod, a copy of the template, into the Pod of one replica. sample is a running Pod, which shows what
// other webhooks add. An empty revision keeps that of the sample.
func (t *Controller) Build(pod *corev1.Pod, name, revision string, sample nextpod.Sample, admission podmodel.Source) {
	controller := &podmodel.Controller{
		APIVersion:     t.Object.APIVersion,
		Kind:           t.Owner.Kind,
		Name:           t.Owner.Name,
		Revision:       revision,
		ClaimTemplates: t.Status.ClaimTemplates,
	}
	nextpod.Build(pod, nextpod.Spec{Controller: controller, Name: name, Sample: sample}, admission)
}

// AsCreated returns a copy of an existing Pod without its node, its status and its injected classes. It has a UID,
// which tells package podmodel that it has passed admission.
func AsCreated(existing *corev1.Pod) *corev1.Pod {
	pod := nextpod.WithoutInjection(existing)
	pod.UID = cmp.Or(pod.UID, "stored")
	pod.DeletionTimestamp = nil
	pod.Spec.NodeName = ""
	pod.Spec.EphemeralContainers = nil
	pod.Status = corev1.PodStatus{}
	return pod
}

// Replacement returns the Pod that a built-in controller would create in place of a running one, and whether that is
// certain. If controller is nil, the result is a copy of the Pod without its node and its injected classes.
//
// The result has what other webhooks have added to the running Pod. It lacks what our webhook has injected.
func (k Kinds) Replacement(running *corev1.Pod, controller *manifest.Document, admission podmodel.Source) (pod *corev1.Pod, certain bool) {
	if controller == nil {
		return Replace(running, nil, nextpod.Unknown, admission)
	}

	t := k.Reduce(controller)
	requests, err := k.Requests(controller) // t lacks them if another workload controls it
	if err != nil || t.Err != nil {
		return AsCreated(running), false
	}
	t.Requests = requests
	return Replace(running, t, t.OriginOf(running.Labels), admission)
}

// Replace returns the Pod that a controller would create if a running Pod were deleted, and whether that is certain.
// t has the controller's template, and origin reports whether the running Pod comes from it. If t is nil or has no
// template for that Pod, the result is a copy of the Pod.
func Replace(running *corev1.Pod, t *Controller, origin nextpod.Origin, admission podmodel.Source) (pod *corev1.Pod, certain bool) {
	original := AsCreated(running)
	keepsRevision := t == nil || nextpod.Template{Partition: t.Status.Partition}.KeepsRevision(running.Name)
	if keepsRevision || t.template() == nil {
		comesFromSameTemplate := keepsRevision || origin != nextpod.Older
		return original, comesFromSameTemplate && !wasModified(running)
	}

	pod = podrequest.Pod(t.template(), t.FullSpec).DeepCopy()
	pod.Spec.SchedulingGates = t.template().Pod.Spec.SchedulingGates
	if pinned := affinityclass.PinnedNodes(&original.Spec); t.Owner.GroupKind == DaemonSet && len(pinned) > 0 {
		nextpod.PinToNode(&pod.Spec, pinned[0])
	}

	// Without a revision, a constraint that only the running Pod has may come from a webhook or from an older template.
	mayBeOlder := origin == nextpod.Unknown && t.Status.Edited
	certain = !mayBeOlder || constraints.Added(&pod.Spec, &original.Spec).IsEmpty()

	var revision string
	if t.Owner.GroupKind == StatefulSet { // for the other kinds, Status.Revision is not the value of a label
		revision = t.Status.Revision
	}
	sample := nextpod.Sample{Pod: original, SameTemplate: origin != nextpod.Older}
	if origin == nextpod.Older {
		// The older template is not known. A container that only the running Pod has may come from it, or from a webhook.
		sample.Template = &corev1.PodTemplateSpec{ObjectMeta: original.ObjectMeta, Spec: original.Spec}
		certain = containerNames(&pod.Spec).IsSuperset(containerNames(&original.Spec))
	}
	t.Build(pod, running.Name, revision, sample, admission)
	pod.OwnerReferences = original.OwnerReferences
	return pod, certain
}

func containerNames(spec *corev1.PodSpec) sets.Set[string] {
	names := sets.New[string]()
	for _, container := range slices.Concat(spec.InitContainers, spec.Containers) {
		names.Insert(container.Name)
	}
	return names
}

// template returns the Pod template of a built-in workload, or nil if it was not kept.
func (t *Controller) template() *review.Request {
	if t.FullSpec == nil {
		return nil
	}
	// A built-in workload has one template. Which of these fields holds it depends on why it was kept.
	return cmp.Or(cmp.Or(t.Requests...), t.Daemon, t.Storage)
}

// wasModified reports whether a Pod's spec has changed since its creation, for example by a resize.
func wasModified(pod *corev1.Pod) bool {
	unmodifiedGeneration := int64(1)
	if pod.DeletionTimestamp != nil {
		unmodifiedGeneration++ // the start of deletion also increases the generation
	}
	return pod.Generation > unmodifiedGeneration
}
