package affinityclass

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// IsHostPod reports whether a Pod has hostNetwork or a hostPath volume. The baseline Pod Security
// Standard forbids both. A host Pod that the DaemonSet controller creates is a node agent, unless it has the
// NodeAgentAnnotation.
func IsHostPod(spec *corev1.PodSpec) bool {
	return spec.HostNetwork || slices.ContainsFunc(spec.Volumes, func(volume corev1.Volume) bool {
		return volume.HostPath != nil
	})
}

// NodeAgentAnnotation has the value "false" on the Pod template of a DaemonSet that is no node agent, although it has
// hostNetwork or a hostPath volume.
//
// The server adds it if a user without cluster-wide permissions creates the DaemonSet or gives it that access. Only a user
// with those permissions can remove it, or add it to a node agent. See docs/concepts.md#node-agents.
//
// Type: annotation. On: the template of a DaemonSet, and its Pods. Set by: server.
//
//reference:table pod-keys
const NodeAgentAnnotation = "affinity.cozystack.io/node-agent"
