package feed

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"unique"

	corev1 "k8s.io/api/core/v1"
)

// kinOf has a Pod share what it has alike with the one before it: those of one template stand
// together, and are most of a cluster. BenchmarkLargeCluster of test/page carries it.
func kinOf(pod *corev1.Pod, before []*CachedObject) *Kin {
	if len(before) > 0 {
		last := before[len(before)-1]
		if sibling, ok := last.Object.(*corev1.Pod); ok && sharePod(pod, sibling) {
			return last.Kin
		}
	}
	return new(Kin)
}

// sharePod says whether the two are kin.
func sharePod(pod, with *corev1.Pod) bool {
	node := pod.Spec.NodeName
	pod.TypeMeta, pod.Spec.NodeName = with.TypeMeta, with.Spec.NodeName
	alike := []bool{share(&pod.Spec, with.Spec), share(&pod.Namespace, with.Namespace), share(&pod.GenerateName, with.GenerateName),
		share(&pod.Labels, with.Labels), share(&pod.Annotations, with.Annotations), share(&pod.OwnerReferences, with.OwnerReferences)}
	if !alike[0] {
		shareParts(&pod.Spec, &with.Spec)
	}
	pod.Spec.NodeName = node
	for i := range min(len(pod.Status.ContainerStatuses), len(with.Status.ContainerStatuses)) {
		share(&pod.Status.ContainerStatuses[i].Resources, with.Status.ContainerStatuses[i].Resources)
		share(&pod.Status.ContainerStatuses[i].AllocatedResources, with.Status.ContainerStatuses[i].AllocatedResources)
	}
	return !slices.Contains(alike, false)
}

func shareParts(own, with *corev1.PodSpec) {
	share(&own.NodeSelector, with.NodeSelector)
	share(&own.Affinity, with.Affinity)
	share(&own.Tolerations, with.Tolerations)
	for i := range min(len(own.Containers), len(with.Containers)) {
		share(&own.Containers[i].Env, with.Containers[i].Env)
		share(&own.Containers[i].Resources, with.Containers[i].Resources)
	}
	for i := range min(len(own.Volumes), len(with.Volumes)) {
		share(&own.Volumes[i].VolumeSource, with.Volumes[i].VolumeSource)
	}
}

func share[T any](own *T, other T) bool {
	alike := reflect.DeepEqual(own, &other)
	if alike {
		*own = other
	}
	return alike
}

// shareTexts gives labels of which nodes have the keys and values in common. A selector is asked of
// every node, and would wait for the memory of each one's own.
func shareTexts(labels map[string]string) map[string]string {
	shared := maps.Clone(labels)
	clear(shared)
	for key, value := range labels {
		shared[unique.Make(key).Value()] = unique.Make(value).Value()
	}
	return shared
}

// tokenVolume is how the API server begins the name of that of a Pod; the rest it draws.
const tokenVolume = "kube-api-access-"

// nameToken takes off what was drawn, which no answer reads, and in which alone most siblings differ.
func nameToken(spec *corev1.PodSpec) {
	for i := range spec.Volumes {
		if volume := &spec.Volumes[i]; volume.Projected != nil && strings.HasPrefix(volume.Name, tokenVolume) {
			mountToken(spec.InitContainers, volume.Name)
			mountToken(spec.Containers, volume.Name)
			volume.Name = tokenVolume
		}
	}
}

func mountToken(containers []corev1.Container, was string) {
	for i := range containers {
		for j := range containers[i].VolumeMounts {
			if mount := &containers[i].VolumeMounts[j]; mount.Name == was {
				mount.Name = tokenVolume
			}
		}
	}
}
