package feed

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"unique"

	corev1 "k8s.io/api/core/v1"
)

// This file saves memory in the object cache by sharing identical fields between Pods.

// dedupPod saves memory by making a Pod share its equal fields with the preceding Pod, and returns
// the Pod's Kin. Pods of one template are adjacent in a list and make up most of a cluster.
func dedupPod(pod *corev1.Pod, before []*CachedObject) *Kin {
	if len(before) > 0 {
		last := before[len(before)-1]
		if sibling, ok := last.Object.(*corev1.Pod); ok && sharePodFields(pod, sibling) {
			return last.Kin
		}
	}
	return new(Kin)
}

// sharePodFields makes pod share the fields that equal those of with. It reports whether the two
// differ only in identity, node and status.
func sharePodFields(pod, with *corev1.Pod) bool {
	node := pod.Spec.NodeName
	pod.TypeMeta, pod.Spec.NodeName = with.TypeMeta, with.Spec.NodeName
	alike := []bool{shareIfEqual(&pod.Spec, with.Spec), shareIfEqual(&pod.Namespace, with.Namespace), shareIfEqual(&pod.GenerateName, with.GenerateName),
		shareIfEqual(&pod.Labels, with.Labels), shareIfEqual(&pod.Annotations, with.Annotations), shareIfEqual(&pod.OwnerReferences, with.OwnerReferences)}
	if !alike[0] {
		shareSpecFields(&pod.Spec, &with.Spec)
	}
	pod.Spec.NodeName = node
	for i := range min(len(pod.Status.ContainerStatuses), len(with.Status.ContainerStatuses)) {
		shareIfEqual(&pod.Status.ContainerStatuses[i].Resources, with.Status.ContainerStatuses[i].Resources)
		shareIfEqual(&pod.Status.ContainerStatuses[i].AllocatedResources, with.Status.ContainerStatuses[i].AllocatedResources)
	}
	return !slices.Contains(alike, false)
}

func shareSpecFields(own, with *corev1.PodSpec) {
	shareIfEqual(&own.NodeSelector, with.NodeSelector)
	shareIfEqual(&own.Affinity, with.Affinity)
	shareIfEqual(&own.Tolerations, with.Tolerations)
	for i := range min(len(own.Containers), len(with.Containers)) {
		shareIfEqual(&own.Containers[i].Env, with.Containers[i].Env)
		shareIfEqual(&own.Containers[i].Resources, with.Containers[i].Resources)
	}
	for i := range min(len(own.Volumes), len(with.Volumes)) {
		shareIfEqual(&own.Volumes[i].VolumeSource, with.Volumes[i].VolumeSource)
	}
}

func shareIfEqual[T any](own *T, other T) bool {
	alike := reflect.DeepEqual(own, &other)
	if alike {
		*own = other
	}
	return alike
}

// internLabels returns a copy of node labels with interned keys and values. Selectors are matched
// against every node, and shared strings cause fewer CPU cache misses.
func internLabels(labels map[string]string) map[string]string {
	shared := maps.Clone(labels)
	clear(shared)
	for key, value := range labels {
		shared[unique.Make(key).Value()] = unique.Make(value).Value()
	}
	return shared
}

// tokenVolumePrefix starts the name of the service account token volume. The API server appends a
// random suffix.
const tokenVolumePrefix = "kube-api-access-"

// normalizeTokenVolume removes the random suffix from the token volume's name. Nothing reads it,
// and it is often the only difference between the specs of sibling Pods.
func normalizeTokenVolume(spec *corev1.PodSpec) {
	for i := range spec.Volumes {
		if volume := &spec.Volumes[i]; volume.Projected != nil && strings.HasPrefix(volume.Name, tokenVolumePrefix) {
			normalizeTokenMounts(spec.InitContainers, volume.Name)
			normalizeTokenMounts(spec.Containers, volume.Name)
			volume.Name = tokenVolumePrefix
		}
	}
}

func normalizeTokenMounts(containers []corev1.Container, was string) {
	for i := range containers {
		for j := range containers[i].VolumeMounts {
			if mount := &containers[i].VolumeMounts[j]; mount.Name == was {
				mount.Name = tokenVolumePrefix
			}
		}
	}
}
