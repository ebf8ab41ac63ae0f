package nextpod

import (
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// withoutRemovals returns a copy of a running Pod without what it may have from its own template, if the next
// template lacks that. Otherwise a container, request or label that an edit removes would count as the work of
// another webhook, and the next Pod would get it again.
func withoutRemovals(running *corev1.Pod, own *corev1.PodTemplateSpec, next *corev1.PodSpec) *corev1.Pod {
	pod := running.DeepCopy()

	// The controller sets the label of the revision again.
	maps.DeleteFunc(pod.Labels, func(key, _ string) bool {
		_, isOwn := own.Labels[key]
		return isOwn && key != appsv1.DefaultDeploymentUniqueLabelKey && key != appsv1.ControllerRevisionHashLabelKey
	})

	pod.Spec.Tolerations = slices.DeleteFunc(pod.Spec.Tolerations, func(t corev1.Toleration) bool {
		return slices.ContainsFunc(own.Spec.Tolerations, func(stated corev1.Toleration) bool { return stated.MatchToleration(&t) })
	})

	ownContainers, nextContainers := containersByName(&own.Spec), containersByName(next)
	isRemoved := func(c corev1.Container) bool { return ownContainers[c.Name] != nil && nextContainers[c.Name] == nil }
	pod.Spec.InitContainers = slices.DeleteFunc(pod.Spec.InitContainers, isRemoved)
	pod.Spec.Containers = slices.DeleteFunc(pod.Spec.Containers, isRemoved)

	// The Vertical Pod Autoscaler sets the CPU and memory requests of the next Pod too, whatever its template has.
	isAutoscaled := metav1.HasAnnotation(pod.ObjectMeta, "vpaObservedContainers")
	for name, c := range containersByName(&pod.Spec) {
		if ownContainers[name] == nil { // a sidecar
			continue
		}
		stated := ownContainers[name].Resources
		maps.DeleteFunc(c.Resources.Requests, func(key corev1.ResourceName, _ resource.Quantity) bool {
			_, isRequested := stated.Requests[key]
			_, isLimited := stated.Limits[key] // a limit is the default for a request
			isSetAgain := isAutoscaled && (key == corev1.ResourceCPU || key == corev1.ResourceMemory)
			return (isRequested || isLimited) && !isSetAgain
		})
	}
	return pod
}

// containersByName returns pointers to the containers and init containers of a spec.
func containersByName(spec *corev1.PodSpec) map[string]*corev1.Container {
	byName := map[string]*corev1.Container{}
	for _, containers := range [][]corev1.Container{spec.InitContainers, spec.Containers} {
		for i := range containers {
			byName[containers[i].Name] = &containers[i]
		}
	}
	return byName
}
