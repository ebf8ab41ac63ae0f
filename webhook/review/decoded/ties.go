package decoded

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/cozystack/affinityclass/affinityclass"
)

// ResourceClaim holds the field of a PodResourceClaim that is evaluated.
type ResourceClaim struct {
	// Name is set for an existing claim. One from a template is new, and belongs to one Pod.
	Name string `json:"resourceClaimName,omitempty"`
}

// DomainTie returns the path of a field that may tie the Pod to some domains of a topology, such as one zone, or "".
// An injected hard spread constraint could conflict with such a field.
//
// Node constraints and taints do not count, because a spread constraint takes them into account.
// PersistentVolumeClaims are not checked here, because they would have to be read from the API server.
func (s *Spec) DomainTie() string {
	var affinity *corev1.PodAffinity
	var antiAffinity *corev1.PodAntiAffinity
	if s.Affinity != nil {
		affinity = s.Affinity.PodAffinity
		antiAffinity = s.Affinity.PodAntiAffinity
	}

	isHard := func(c corev1.TopologySpreadConstraint) bool { return c.WhenUnsatisfiable != corev1.ScheduleAnyway }
	switch {
	case affinity != nil && len(affinity.RequiredDuringSchedulingIgnoredDuringExecution) > 0:
		return "spec.affinity.podAffinity"
	case antiAffinity != nil && len(antiAffinity.RequiredDuringSchedulingIgnoredDuringExecution) > 0:
		return "spec.affinity.podAntiAffinity"
	case slices.ContainsFunc(s.TopologySpreadConstraints, isHard):
		return "spec.topologySpreadConstraints"
	case slices.ContainsFunc(s.ResourceClaims, func(claim ResourceClaim) bool { return claim.Name != "" }):
		return "spec.resourceClaims"
	case s.SchedulingGroup != nil:
		return "spec.schedulingGroup"
	case len(s.SchedulingGates) > 0: // the controller that removes a gate may add constraints first
		return "spec.schedulingGates"
	}
	return ""
}

// HasOtherScheduler reports whether the Pod names a scheduler other than kube-scheduler. That scheduler may have nodes
// of its own, as the one for AWS Fargate does.
func (s *Spec) HasOtherScheduler() bool {
	const gkeScheduler = "gke.io/optimize-utilization-scheduler" // GKE can give this name to every Pod
	return !slices.Contains([]string{"", corev1.DefaultSchedulerName, gkeScheduler}, s.SchedulerName)
}

// SetTies copies from a core PodSpec the fields that may tie a Pod to some nodes: Claims, ResourceClaims,
// SchedulerName, SchedulingGroup and Host. Host is set for a Pod with hostNetwork or a hostPath volume.
func (s *Spec) SetTies(from *corev1.PodSpec) {
	s.Claims = claimsOf(from.Volumes)
	s.SchedulerName = from.SchedulerName
	s.SchedulingGroup = from.SchedulingGroup
	s.Host = affinityclass.IsHostPod(from)

	s.ResourceClaims = nil
	for _, claim := range from.ResourceClaims {
		s.ResourceClaims = append(s.ResourceClaims, ResourceClaim{ptr.Deref(claim.ResourceClaimName, "")})
	}
}
