package podmodel

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// KeepMutations predicts what other webhooks will add to pod, which was built from a template. Those webhooks
// cannot be called, so it copies what they added to running, a Pod of the same workload. Examples are a
// service mesh's sidecar, the requests of the Vertical Pod Autoscaler and a policy engine's node selector.
//
// sameTemplate is true if running was built from the same template. Otherwise a difference may be a
// change of the template, and only additional containers and missing requests are copied. KeepMutations
// applies Admit first, so that today's defaults take precedence.
//
// The caller must first remove from running the constraints that this project's webhook injected.
// Afterwards, pod shares memory with running.
func KeepMutations(pod, running *corev1.Pod, sameTemplate bool, from Source) {
	spec := &pod.Spec

	// A webhook may have named the PriorityClass. Copy the name before Admit assigns the global default.
	if sameTemplate {
		spec.PriorityClassName = cmp.Or(spec.PriorityClassName, running.Spec.PriorityClassName)
	}

	// The result of Admit is ignored here, because the caller admits the finished Pod again.
	Admit(pod, from)

	// If PriorityClasses were not read, the running Pod shows the priority of its class.
	if spec.Priority == nil && spec.PriorityClassName == running.Spec.PriorityClassName {
		spec.Priority = running.Spec.Priority
	}
	pod.Labels = labels.Merge(running.Labels, pod.Labels)

	// The generation counts changes of the spec, such as a resize or an added toleration. If there were
	// none and the template is the same, every difference from the template was made by admission.
	asAdmitted := sameTemplate && running.Generation <= 1
	// The Vertical Pod Autoscaler sets this annotation on the Pods whose requests it manages.
	autoscaled := metav1.HasAnnotation(running.ObjectMeta, "vpaObservedContainers")
	// Kueue adds the node labels and tolerations of a flavor in an update. Assume that it chooses that flavor again.
	keepsFlavor := sameTemplate && running.Labels["kueue.x-k8s.io/queue-name"] != ""

	// keepSidecars must come first. The later steps expect pod to have every container of running.
	keepSidecars(spec, &running.Spec)
	takeLarger := asAdmitted || autoscaled
	keepRequests(spec, &running.Spec, takeLarger)
	keepTolerations(spec, &running.Spec, asAdmitted || keepsFlavor)
	if sameTemplate {
		keepConstraints(spec, &running.Spec, asAdmitted)
		keepOtherFields(spec, &running.Spec)
	}
}

// keepSidecars adds the containers that only the running Pod has.
func keepSidecars(pod, running *corev1.PodSpec) {
	add := func(own, others []corev1.Container) []corev1.Container {
		for i := range others {
			if findContainer(pod, others[i].Name) == nil {
				own = append(own, *others[i].DeepCopy())
			}
		}
		return own
	}
	pod.InitContainers = add(pod.InitContainers, running.InitContainers)
	pod.Containers = add(pod.Containers, running.Containers)
}

// keepRequests copies the requests that the template does not set. If takeLarger is true, it also copies
// those that are larger than the template's.
func keepRequests(pod, running *corev1.PodSpec, takeLarger bool) {
	for _, old := range slices.Concat(running.InitContainers, running.Containers) {
		resources := &findContainer(pod, old.Name).Resources
		for name, amount := range old.Resources.Requests {
			inTemplate, set := resources.Requests[name]
			if !set {
				inTemplate, set = resources.Limits[name] // the default for a request
			}
			templateWins := set && (!takeLarger || inTemplate.Cmp(amount) >= 0)
			if templateWins {
				continue
			}

			// The template's limit may be below the copied request. Replace it with the running Pod's, if that has one.
			resources.Requests = withResource(resources.Requests, name, old.Resources.Requests)
			delete(resources.Limits, name)
			resources.Limits = withResource(resources.Limits, name, old.Resources.Limits)
		}
	}
}

// withResource sets a resource in list to its amount in from, if from has it.
func withResource(list corev1.ResourceList, name corev1.ResourceName, from corev1.ResourceList) corev1.ResourceList {
	amount, ok := from[name]
	if !ok {
		return list
	}
	if list == nil {
		list = corev1.ResourceList{}
	}
	list[name] = amount
	return list
}

func findContainer(pod *corev1.PodSpec, name string) *corev1.Container {
	for _, containers := range [][]corev1.Container{pod.InitContainers, pod.Containers} {
		if i := slices.IndexFunc(containers, func(c corev1.Container) bool { return c.Name == name }); i >= 0 {
			return &containers[i]
		}
	}
	return nil
}

// keepConstraints copies the scheduling constraints that the template does not set. If asAdmitted is true,
// every difference from the template was made by admission, so it also copies the constraints to which a
// webhook has added terms.
func keepConstraints(pod, running *corev1.PodSpec, asAdmitted bool) {
	if len(running.NodeSelector) > 0 {
		pod.NodeSelector = labels.Merge(running.NodeSelector, pod.NodeSelector)
	}

	gainedSpread := asAdmitted && len(running.TopologySpreadConstraints) > len(pod.TopologySpreadConstraints)
	if len(pod.TopologySpreadConstraints) == 0 || gainedSpread {
		pod.TopologySpreadConstraints = running.TopologySpreadConstraints
	}

	if running.Affinity != nil {
		pod.Affinity = mergeAffinity(cmp.Or(pod.Affinity, &corev1.Affinity{}), running.Affinity, asAdmitted)
	}
}

// mergeAffinity returns the affinity of a template, completed by that of a running Pod as in keepConstraints.
func mergeAffinity(template, running *corev1.Affinity, asAdmitted bool) *corev1.Affinity {
	merged := &corev1.Affinity{
		NodeAffinity:    cmp.Or(template.NodeAffinity, running.NodeAffinity),
		PodAffinity:     cmp.Or(template.PodAffinity, running.PodAffinity),
		PodAntiAffinity: cmp.Or(template.PodAntiAffinity, running.PodAntiAffinity),
	}
	if !asAdmitted {
		return merged
	}

	// Every difference was made by admission, so the running Pod's node affinity takes precedence instead.
	merged.NodeAffinity = cmp.Or(running.NodeAffinity, template.NodeAffinity)

	// Take the running Pod's inter-Pod terms only if it has more of them. Otherwise they are those of the
	// template, which the API server may have narrowed to the running Pod's revision through matchLabelKeys.
	if near := running.PodAffinity; near != nil {
		if len(near.RequiredDuringSchedulingIgnoredDuringExecution) > len(merged.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution) {
			merged.PodAffinity = near
		}
	}
	if apart := running.PodAntiAffinity; apart != nil {
		if len(apart.RequiredDuringSchedulingIgnoredDuringExecution) > len(merged.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution) {
			merged.PodAntiAffinity = apart
		}
	}
	return merged
}

// keepOtherFields copies the remaining fields that affect scheduling and that the template does not set.
func keepOtherFields(pod, running *corev1.PodSpec) {
	for _, volume := range running.Volumes {
		if !slices.ContainsFunc(pod.Volumes, func(v corev1.Volume) bool { return v.Name == volume.Name }) {
			pod.Volumes = append(pod.Volumes, volume)
		}
	}
	for _, old := range allContainers(running) {
		fillUnset(findContainer(pod, old.Name), old)
	}

	// The default scheduler counts as unset. Clear it, so that fillUnset copies the running Pod's.
	if pod.SchedulerName == corev1.DefaultSchedulerName {
		pod.SchedulerName = ""
	}

	// Leave out the fields that change after admission.
	added := *running
	added.NodeName = ""
	added.SchedulingGates = nil
	added.Tolerations = nil
	fillUnset(pod, &added)
}

// keepTolerations copies the tolerations that the template does not have. Users can add tolerations
// to a running Pod, so unless all is true it copies only those that the ExtendedResourceToleration
// plugin adds, which are named after a requested resource.
func keepTolerations(pod, running *corev1.PodSpec, all bool) {
	resources := extendedResources(running)
	for _, old := range running.Tolerations {
		known := slices.ContainsFunc(pod.Tolerations, func(t corev1.Toleration) bool { return t.MatchToleration(&old) })
		if !known && (all || slices.Contains(resources, old.Key)) {
			pod.Tolerations = append(pod.Tolerations, old)
		}
	}
}
