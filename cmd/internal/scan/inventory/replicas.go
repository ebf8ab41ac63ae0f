package inventory

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/webhook/review"
)

// This file recognizes the replicas of a StatefulSet. Each has its own labels and claims, so they cannot share a request
// as other Pods do. They share the rest of their memory, and usually a verdict.

// ReplicaLabels are the labels in which the Pods of a StatefulSet differ.
var ReplicaLabels = []string{appsv1.StatefulSetPodNameLabel, appsv1.PodIndexLabel}

// Group returns the request of the first of the adjacent Pods that are like this one. Their requests are the same, or
// differ only in the ReplicaLabels and in the Pod's name at the end of its claims.
func (s *Subject) Group() *review.Request {
	if s.firstReplica == nil || s.IsReplacedByChange() {
		return s.Request
	}
	return s.firstReplica
}

// joinReplicas puts a new subject into the Group of the previous one, if both are replicas of one StatefulSet.
func (s *Subject) joinReplicas(previous *Subject) {
	if !s.isReplicaLike(previous) {
		return
	}
	s.firstReplica = previous.Group()

	own, theirs := &s.Request.Pod, &previous.Request.Pod
	claims := own.Spec.Claims
	own.Spec, own.Metadata.Annotations, own.Metadata.OwnerReferences = theirs.Spec, theirs.Metadata.Annotations, theirs.Metadata.OwnerReferences
	own.Spec.Claims = claims

	volumes := s.FullSpec.Volumes
	s.FullSpec = new(*previous.FullSpec)
	s.FullSpec.Volumes = volumes
}

func (s *Subject) isReplicaLike(other *Subject) bool {
	isReplica := func(each *Subject) bool {
		return each.IsPod() && each.HasFullSpec() && !each.IsUndecodable() && each.PodLabels()[appsv1.StatefulSetPodNameLabel] == each.Object.Name
	}
	if !isReplica(s) || !isReplica(other) || s.Object.Namespace != other.Object.Namespace {
		return false
	}

	// Compare everything that a review or a simulation reads, apart from the fields that name the Pod.
	own, theirs := s.Request.Pod, other.Request.Pod
	ownSpec, theirSpec := *s.FullSpec, *other.FullSpec
	own.Metadata.Name, own.Metadata.UID, own.Metadata.Labels = theirs.Metadata.Name, theirs.Metadata.UID, theirs.Metadata.Labels
	own.Spec.Claims, ownSpec.Volumes = theirs.Spec.Claims, theirSpec.Volumes

	return hasReplicaLabelsOf(s, other) && hasReplicaVolumesOf(s, other) && reflect.DeepEqual(&own, &theirs) && reflect.DeepEqual(&ownSpec, &theirSpec)
}

func hasReplicaLabelsOf(s, other *Subject) bool {
	labels := maps.Clone(s.PodLabels())
	for _, key := range ReplicaLabels {
		if _, has := labels[key]; has {
			labels[key] = other.PodLabels()[key]
		}
	}
	return maps.Equal(labels, other.PodLabels())
}

func hasReplicaVolumesOf(s, other *Subject) bool {
	// The controller orders the claims of each Pod at random.
	hasCounterpart := func(volume corev1.Volume) bool {
		if claim := volume.PersistentVolumeClaim; claim != nil {
			if prefix, isOwn := strings.CutSuffix(claim.ClaimName, "-"+s.Object.Name); isOwn {
				volume.PersistentVolumeClaim = &corev1.PersistentVolumeClaimVolumeSource{ClaimName: prefix + "-" + other.Object.Name, ReadOnly: claim.ReadOnly}
			}
		}
		return slices.ContainsFunc(other.FullSpec.Volumes, func(theirs corev1.Volume) bool { return reflect.DeepEqual(volume, theirs) })
	}

	own, theirs := s.FullSpec.Volumes, other.FullSpec.Volumes
	hasAsMany := len(own) == len(theirs) && len(s.PlacementSpec().Claims) == len(other.PlacementSpec().Claims)
	return hasAsMany && len(own) <= maxReplicaVolumes && !slices.ContainsFunc(own, func(v corev1.Volume) bool { return !hasCounterpart(v) })
}

// maxReplicaVolumes limits the quadratic comparison of volumes, because a tenant chooses their number.
const maxReplicaVolumes = 16
