package feed

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestSharePodFields_SharesOnlyEqualFields(t *testing.T) {
	sibling := func(node, image string) *corev1.Pod {
		made := &corev1.Pod{Spec: corev1.PodSpec{
			NodeName:   node,
			Containers: []corev1.Container{{Image: image, VolumeMounts: []corev1.VolumeMount{{Name: tokenVolumePrefix + node}}}},
			Volumes:    []corev1.Volume{{Name: tokenVolumePrefix + node, VolumeSource: corev1.VolumeSource{Projected: &corev1.ProjectedVolumeSource{}}}},
		}}
		normalizeTokenVolume(&made.Spec)
		return made
	}
	first := sibling("a", "web:1")
	for image, shared := range map[string]bool{"web:1": true, "web:2": false} {
		next := sibling("b", image)
		sharePodFields(next, first)
		if c := &next.Spec.Containers[0]; next.Spec.NodeName != "b" || c.Image != image || (c == &first.Spec.Containers[0]) != shared {
			t.Errorf("%s: %+v", image, next.Spec)
		}
	}
}
