package audit

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/nextpod"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file predicts the Pod that replaces a deleted or evicted one, before our webhook mutates it. That Pod has what
// other webhooks have added to the running one. It lacks the "injection": the constraints that our webhook has added
// for the Pod's classes, and has recorded in an annotation.

// Replacement returns the Pod that a built-in controller would create in place of a running one, and whether that is
// certain. If controller is nil, the result is a copy of the Pod without its node and its injected classes.
func (k *Kinds) Replacement(running *corev1.Pod, controller *manifest.Document, admission podmodel.Source) (pod *corev1.Pod, certain bool) {
	if controller == nil {
		return inventory.Replace(running, nil, nextpod.Unknown, admission)
	}

	t := inventory.Kinds(*k).Reduce(controller)
	requests, err := k.Requests(controller) // t lacks them if another workload controls it
	if err != nil || t.Err != nil {
		return inventory.AsCreated(running), false
	}
	t.Requests = requests
	return inventory.Replace(running, t, t.OriginOf(running.Labels), admission)
}

// Replacement is like Kinds.Replacement for a scanned Pod.
func (s *Scan) Replacement(of *Standing) (pod *corev1.Pod, certain bool) {
	it, admission := of.item, s.admitted.Cluster.State
	controllers := s.admitted.Inventory.ControllersOf(it.Subject)
	if len(controllers) == 0 {
		pod, certain = inventory.Replace(it.ExistingPod(), nil, nextpod.Unknown, admission)
		return pod, certain && !hidesInjection(it)
	}

	t := controllers[0]
	origin := t.OriginOf(it.PodLabels())
	if inventory.IsBuiltFrom(it.Subject, controllers) { // a scan keeps only the top-level copy of a template
		t = controllers[len(controllers)-1]
	}
	if hidesInjection(it) || !followsOperator(it, t) {
		origin = nextpod.Older // the Pod does not show what other webhooks add
	}
	return inventory.Replace(it.ExistingPod(), t, origin, admission)
}

// hidesInjection reports whether a running Pod seems to have an injection that cannot be removed, because
// a later webhook has dropped the record or changed the injected terms.
func hidesInjection(it *admit.Item) bool {
	pod := it.ExistingPod()
	if record := affinityclass.RecordedInjection(pod.Annotations); record != nil {
		if record.NodeAffinity == nil {
			return false
		}
		canRevertAffinity := constraints.Added(&nextpod.WithoutInjection(pod).Spec, &pod.Spec).Affinity
		return !canRevertAffinity
	}

	// Without a record, an injection is likely if a template of the workload gets one. An Outdated Pod
	// is the exception: it violates its class, so it cannot have that injection.
	return !it.Outdated && slices.ContainsFunc(it.Workload.Templates(), func(template *admit.Item) bool { return template.Injected })
}

// followsOperator reports whether a Pod has the node constraints of some role in its operator's resource. A role
// is a group of Pods that the resource configures separately. followsOperator returns true for any other controller.
func followsOperator(it *admit.Item, controller *inventory.Controller) bool {
	isBuiltIn := controller.FullSpec != nil
	if isBuiltIn || len(controller.Requests) == 0 {
		return true
	}

	own := &nextpod.WithoutInjection(it.ExistingPod()).Spec
	return slices.ContainsFunc(controller.Requests, func(role *review.Request) bool {
		return constraints.Added(own, &podrequest.Pod(role, nil).Spec).IsEmpty()
	})
}
