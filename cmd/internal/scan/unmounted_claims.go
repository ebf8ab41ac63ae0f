package scan

import (
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// UnmountedClaims returns the bound claims that belong to no Pod or workload of the scan. For each, it reports whether
// a new Pod that names no class could mount it. It leaves out a claim if that Pod could not run without the claim either.
// namespace is empty for all namespaces. The error says which claims or volumes could not be read.
//
// UnmountedClaims reads with the context of the scan, and is not safe for concurrent use. Call it before the State changes.
func (s *Scan) UnmountedClaims(namespace string) (canMount map[inventory.Object]bool, _ error) {
	cluster, reads := s.admitted.Cluster, s.lookups
	if cluster.UnreadNodes() != nil {
		return nil, nil // the scan reports that
	}

	claims, readErr := reads.evaluator.Volumes.BoundClaims(reads.ctx, namespace)
	if errors.Is(readErr, state.ErrNotInFiles) {
		return nil, nil
	}
	namespaces := sets.New[string]()
	for _, claim := range claims {
		namespaces.Insert(claim.Namespace)
	}
	used := s.diagnosis.ClaimsInUse(namespaces)

	canMount = map[inventory.Object]bool{}
	tried := map[string]mountResult{} // a cache, because a namespace can have thousands of volumes in a few zones
	for _, claim := range claims {
		if used.Has(claim) {
			continue
		}
		bound, err := reads.BoundVolume(claim.Namespace, claim.Name)
		if err != nil {
			readErr = err
			continue
		}
		mountsOnAnyNode := bound.Spec.CSI == nil && !volume.IsPinned(bound)
		if mountsOnAnyNode {
			continue
		}

		key := fmt.Sprint(claim.Namespace, bound.Labels, bound.Spec.NodeAffinity)
		if bound.Spec.CSI != nil {
			key += bound.Spec.CSI.Driver
		}
		if _, cached := tried[key]; !cached {
			tried[key] = s.tryMount(claim)
		}
		if result := tried[key]; result != podCannotRun {
			object := inventory.Object{APIVersion: "v1", Kind: state.PersistentVolumeClaim.Kind, Namespace: claim.Namespace, Name: claim.Name}
			canMount[object] = result == mounts
		}
	}
	return canMount, readErr
}

// mountResult is what happens to a Pod that only mounts one claim.
type mountResult int

const (
	podCannotRun mountResult = iota // whatever its volumes
	volumeOutOfReach
	mounts
)

func (s *Scan) tryMount(claim types.NamespacedName) mountResult {
	_ = s.lookups.LoadPlacement() // without the CSINodes, no driver counts as missing
	s.lookups.LoadVolumes(claim.Namespace, []string{claim.Name})
	snapshot := s.admitted.Cluster.State.Placement()

	pod := &corev1.Pod{}
	pod.Namespace, pod.Name = claim.Namespace, claim.Name
	source := corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim.Name}}
	pod.Spec.Volumes = []corev1.Volume{{Name: "data", VolumeSource: source}}

	limit, admitted := s.applyDefault(pod)
	if !admitted {
		return podCannotRun
	}
	if s.diagnosis.CanMount(pod, limit, snapshot) {
		return mounts
	}

	pod.Spec.Volumes = nil
	if s.diagnosis.CanMount(pod, limit, snapshot) {
		return volumeOutOfReach
	}
	return podCannotRun
}

// applyDefault gives a Pod without constraints what admission would add. It runs the server's admission logic,
// because a Pod's volumes decide whether the cluster's default class is required or only preferred.
func (s *Scan) applyDefault(pod *corev1.Pod) (limit nodelimit.Limit, admitted bool) {
	cluster := s.admitted.Cluster
	if !cluster.IsGoverned(pod.Namespace) {
		return limit, true
	}

	request := &review.Request{Namespace: pod.Namespace, BeforeMutation: true}
	request.Pod.Metadata.Name = pod.Name
	request.Pod.Spec.SetTies(&pod.Spec) // copy what may tie the Pod to some nodes, here its claim
	v := s.lookups.evaluator.WithScenario(s.lookups.scenario).Verdict(s.lookups.ctx, request)
	limit = cluster.LimitOf(pod.Namespace, &v)

	// Without injection, the author of the Pod has to copy the constraints of the class.
	lacksClassConstraints := v.Reason == review.ContractBroken
	if lacksClassConstraints && !cluster.Settings(pod.Namespace).Inject {
		injection, err := affinityclass.Inject(pod, limit.Classes...)
		injection.Apply(pod)
		return limit, err == nil
	}
	v.Facts.Injection.Apply(pod)
	return limit, v.Admits()
}
