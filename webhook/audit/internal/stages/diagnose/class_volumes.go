package diagnose

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/storage/volume"

	"github.com/cozystack/affinityclass/webhook/audit/internal/controller"
)

// This file checks whether a Pod could take its volumes into another class.

// losesVolume reports whether a Pod has a bound volume that a node cannot reach.
func losesVolume(d *Diagnosis, pod *corev1.Pod, node *corev1.Node) bool {
	return slices.ContainsFunc(controller.ClaimsOf(&pod.Spec), func(claim string) bool {
		bound, _ := d.Lookups.BoundVolume(pod.Namespace, claim) // checkVolumes reports the error
		return bound != nil && volume.CheckNodeAffinity(bound, node.Labels) != nil
	})
}
