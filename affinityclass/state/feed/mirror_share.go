package feed

import (
	"reflect"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// sharePod has a Pod share what it has alike with another: those of one template stand together,
// and are most of a cluster. BenchmarkLargeCluster of test/page carries it.
func sharePod(pod, with *corev1.Pod) {
	share(&pod.Labels, with.Labels)
	share(&pod.Annotations, with.Annotations)
	share(&pod.OwnerReferences, with.OwnerReferences)
	pod.TypeMeta = with.TypeMeta
	share(&pod.Namespace, with.Namespace)
	share(&pod.GenerateName, with.GenerateName)
	node := pod.Spec.NodeName
	pod.Spec.NodeName = with.Spec.NodeName
	if !share(&pod.Spec, with.Spec) {
		shareParts(&pod.Spec, &with.Spec)
	}
	pod.Spec.NodeName = node
	for i := range min(len(pod.Status.ContainerStatuses), len(with.Status.ContainerStatuses)) {
		share(&pod.Status.ContainerStatuses[i].Resources, with.Status.ContainerStatuses[i].Resources)
		share(&pod.Status.ContainerStatuses[i].AllocatedResources, with.Status.ContainerStatuses[i].AllocatedResources)
	}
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
