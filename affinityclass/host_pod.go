package affinityclass

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// IsHostPod reports whether a Pod has hostNetwork or a hostPath volume. The baseline Pod Security
// Standard forbids both. A host Pod that the DaemonSet controller creates is a node agent.
func IsHostPod(spec *corev1.PodSpec) bool {
	return spec.HostNetwork || slices.ContainsFunc(spec.Volumes, func(volume corev1.Volume) bool {
		return volume.HostPath != nil
	})
}
