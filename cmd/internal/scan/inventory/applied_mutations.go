package inventory

import (
	"cmp"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/labels"
	resourcehelpers "k8s.io/component-helpers/resource"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// This file serves a scan that predicts a change. The "stored" template of a workload is the one in the cluster,
// and the "applied" template is the one that the change would write.

// keepMutations adds to an applied template the constraints that a running Pod has and its stored template lacks.
// Other mutating webhooks have added those, and are assumed to do the same for the new template. It edits applied
// in place.
//
// For example, the stored template has no nodeSelector, and its running Pod has pool=batch. The applied template
// then gets pool=batch too, unless it sets pool itself.
func keepMutations(in *Inventory, applied *Controller) {
	// Only a built-in workload qualifies. It has exactly one template. It also has a FullSpec, which holds the fields of the
	// Pod spec that an admission request lacks, such as resource requests.
	stored := in.Workloads[applied.Key()]
	if stored == nil || len(stored.Requests) != 1 {
		return
	}
	if applied.FullSpec == nil || stored.FullSpec == nil {
		return
	}
	if applied.Owner.GroupKind == DaemonSet { // its template chooses its nodes
		return
	}

	// Find a running Pod that comes from the stored template, and has not changed since admission. The API server
	// raises a Pod's generation above 1 when its spec changes.
	pods := in.PodsOf(stored.Object)
	at := slices.IndexFunc(pods, func(pod *Subject) bool {
		isAsAdmitted := pod.FullSpec != nil && pod.Generation <= 1
		return isAsAdmitted && in.HasStoredTemplate(pod, stored)
	})
	old := stored.Requests[0]
	request := new(*applied.Requests[0]) // a copy, which is edited below
	// The Pod shows what the applied template will get only if built-in admission treats both templates alike.
	if at < 0 || !getsSameBuiltInConstraints(&old.Pod, &request.Pod) {
		return
	}

	// template is the stored spec, running is that of its Pod without our injection, and next is the applied spec.
	// next is built without its FullSpec, which addFullSpecFields edits separately.
	template := &podrequest.Pod(old, stored.FullSpec).Spec
	running := &nextpod.WithoutInjection(pods[at].ExistingPod()).Spec
	next := request.Pod.Core().Spec.DeepCopy()

	// Admission adds the toleration for a device only to a Pod that requests the device.
	requestsOf := func(spec *corev1.PodSpec) corev1.ResourceList {
		options := resourcehelpers.PodResourcesOptions{}
		pod := &corev1.Pod{Spec: *spec}
		all := resourcehelpers.PodLimits(pod, options) // a limit is the default for a request
		maps.Copy(all, resourcehelpers.PodRequests(pod, options))
		return all
	}
	before, after := requestsOf(template), requestsOf(applied.FullSpec)
	running.Tolerations = slices.DeleteFunc(running.Tolerations, func(t corev1.Toleration) bool {
		_, wasRequested := before[corev1.ResourceName(t.Key)]
		_, isRequested := after[corev1.ResourceName(t.Key)]
		return wasRequested && !isRequested
	})
	addConstraints(next, template, running)

	// Mutated records that a webhook is assumed to add constraints. With a RuntimeClass, the additions may come from
	// built-in admission instead.
	spec := &request.Pod.Spec
	hasRuntimeClass := spec.RuntimeClassName != ""
	applied.Mutated = !hasRuntimeClass && !constraints.Equal(&corev1.Pod{Spec: *next}, podrequest.Pod(request, nil))

	spec.Placement = decoded.PlacementOf(next)
	applied.Requests = []*review.Request{request}

	applied.FullSpec = applied.FullSpec.DeepCopy()
	addFullSpecFields(applied.FullSpec, template, running)
}

// addFullSpecFields does the same as addConstraints for the scheduler, the priority and the requests. Package nextpod adds
// the sidecars.
func addFullSpecFields(next, template, running *corev1.PodSpec) {
	keepAdded(&next.SchedulerName, template.SchedulerName, running.SchedulerName)
	keepAdded(&next.PriorityClassName, template.PriorityClassName, running.PriorityClassName)

	for i := range next.Containers {
		own := &next.Containers[i]
		hasName := func(c corev1.Container) bool { return c.Name == own.Name }
		stored := slices.IndexFunc(template.Containers, hasName)
		mutated := slices.IndexFunc(running.Containers, hasName)
		// A container without requests gets those of the current LimitRange instead.
		if stored >= 0 && mutated >= 0 && len(own.Resources.Requests) > 0 {
			keepAdded(&own.Resources, template.Containers[stored].Resources, running.Containers[mutated].Resources)
		}
	}
}

// getsSameBuiltInConstraints reports whether RuntimeClasses and binary affinity add the same to two templates.
func getsSameBuiltInConstraints(a, b *review.Pod) bool {
	return a.Spec.RuntimeClassName == b.Spec.RuntimeClassName &&
		a.Metadata.Annotations[binaryaffinity.Annotation] == b.Metadata.Annotations[binaryaffinity.Annotation]
}

// addConstraints adds to next what running has and template lacks, unless next sets that itself.
func addConstraints(next, template, running *corev1.PodSpec) {
	for key, value := range running.NodeSelector {
		if _, inTemplate := template.NodeSelector[key]; !inTemplate {
			next.NodeSelector = labels.Merge(labels.Set{key: value}, next.NodeSelector) // a value in next wins
		}
	}

	for _, toleration := range running.Tolerations {
		inTemplate := slices.ContainsFunc(template.Tolerations, func(t corev1.Toleration) bool { return t.MatchToleration(&toleration) })
		if !inTemplate && toleration.TolerationSeconds == nil { // built-in admission adds the expiring ones again
			next.Tolerations = append(next.Tolerations, toleration)
		}
	}

	if len(template.TopologySpreadConstraints)+len(next.TopologySpreadConstraints) == 0 {
		next.TopologySpreadConstraints = running.TopologySpreadConstraints
	}

	if running.Affinity == nil || equality.Semantic.DeepEqual(running.Affinity, template.Affinity) {
		return
	}
	stored := cmp.Or(template.Affinity, &corev1.Affinity{})
	next.Affinity = cmp.Or(next.Affinity, &corev1.Affinity{})
	keepAdded(&next.Affinity.NodeAffinity, stored.NodeAffinity, running.Affinity.NodeAffinity)

	// Take Pod affinity and anti-affinity from the running Pod only if neither template has any.
	if stored.PodAffinity == nil {
		keepAdded(&next.Affinity.PodAffinity, nil, running.Affinity.PodAffinity)
	}
	if stored.PodAntiAffinity == nil {
		keepAdded(&next.Affinity.PodAntiAffinity, nil, running.Affinity.PodAntiAffinity)
	}
}

// keepAdded sets a field of the applied spec to its value in the running Pod, if the field still equals that of the
// stored template.
func keepAdded[T any](next *T, template, running T) {
	if equality.Semantic.DeepEqual(*next, template) {
		*next = running
	}
}
