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

// dedupPod makes a Pod share its equal fields with the last object in before, if that is a Pod. Comparing with
// one Pod is enough, because the Pods of one template are adjacent in a list.
//
// It returns the Pod's Kin, a pointer that identifies a group of near-identical Pods. Adjacent Pods get the same
// Kin if they differ only in identity, node and status.
func dedupPod(pod *corev1.Pod, before []*CachedObject) *Kin {
	if len(before) > 0 {
		last := before[len(before)-1]
		if sibling, ok := last.Object.(*corev1.Pod); ok && sharePodFields(pod, sibling) {
			return last.Kin
		}
	}
	return new(Kin)
}

// sharePodFields makes pod share the fields that equal those of sibling. It reports whether the two
// differ only in identity, node and status.
func sharePodFields(pod, sibling *corev1.Pod) bool {
	pod.TypeMeta = sibling.TypeMeta

	// Compare the specs as if both Pods were on the same node.
	nodeName := pod.Spec.NodeName
	pod.Spec.NodeName = sibling.Spec.NodeName
	sameSpec := shareIfEqual(&pod.Spec, sibling.Spec)
	if !sameSpec {
		shareSpecFields(&pod.Spec, &sibling.Spec)
	}
	pod.Spec.NodeName = nodeName

	// Each of these is shared even if another differs.
	sameMetadata := []bool{
		shareIfEqual(&pod.Namespace, sibling.Namespace),
		shareIfEqual(&pod.GenerateName, sibling.GenerateName),
		shareIfEqual(&pod.Labels, sibling.Labels),
		shareIfEqual(&pod.Annotations, sibling.Annotations),
		shareIfEqual(&pod.OwnerReferences, sibling.OwnerReferences),
	}

	own := pod.Status.ContainerStatuses
	other := sibling.Status.ContainerStatuses
	for i := range min(len(own), len(other)) {
		shareIfEqual(&own[i].Resources, other[i].Resources)
		shareIfEqual(&own[i].AllocatedResources, other[i].AllocatedResources)
	}
	return sameSpec && !slices.Contains(sameMetadata, false)
}

// shareSpecFields shares the large parts of two specs that differ elsewhere.
func shareSpecFields(own, other *corev1.PodSpec) {
	shareIfEqual(&own.NodeSelector, other.NodeSelector)
	shareIfEqual(&own.Affinity, other.Affinity)
	shareIfEqual(&own.Tolerations, other.Tolerations)
	for i := range min(len(own.Containers), len(other.Containers)) {
		shareIfEqual(&own.Containers[i].Env, other.Containers[i].Env)
		shareIfEqual(&own.Containers[i].Resources, other.Containers[i].Resources)
	}
	for i := range min(len(own.Volumes), len(other.Volumes)) {
		shareIfEqual(&own.Volumes[i].VolumeSource, other.Volumes[i].VolumeSource)
	}
}

// shareIfEqual replaces *own with other if they are equal, which lets the garbage collector free the
// old value. It reports whether they are.
func shareIfEqual[T any](own *T, other T) bool {
	equal := reflect.DeepEqual(own, &other)
	if equal {
		*own = other
	}
	return equal
}

// internLabels returns a copy of node labels with interned keys and values. Selectors are matched
// against every node, and shared strings cause fewer CPU cache misses.
func internLabels(labels map[string]string) map[string]string {
	shared := maps.Clone(labels) // keeps nil as nil, and the map's size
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
		volume := &spec.Volumes[i]
		if volume.Projected != nil && strings.HasPrefix(volume.Name, tokenVolumePrefix) {
			normalizeTokenMounts(spec.InitContainers, volume.Name)
			normalizeTokenMounts(spec.Containers, volume.Name)
			volume.Name = tokenVolumePrefix
		}
	}
}

func normalizeTokenMounts(containers []corev1.Container, volumeName string) {
	for i := range containers {
		for j := range containers[i].VolumeMounts {
			if mount := &containers[i].VolumeMounts[j]; mount.Name == volumeName {
				mount.Name = tokenVolumePrefix
			}
		}
	}
}
