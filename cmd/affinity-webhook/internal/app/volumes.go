package app

import (
	"context"
	"errors"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/webhook/review"
)

// This file decides whether a Pod's volumes may tie it to one place. The mutating webhook asks before it injects
// a class's topology spread constraint, which such a Pod might be unable to satisfy. The warning about a Pod that only
// reserved nodes suit needs the volumes too.

// volumeReadTimeout limits the reads of one Pod's claims and volumes.
const volumeReadTimeout = 700 * time.Millisecond

// selectedNodeAnnotation is set on a claim by the scheduler, when it has chosen the node for its volume.
const selectedNodeAnnotation = "volume.kubernetes.io/selected-node"

var errVolumeMayBeElsewhere = errors.New("the volume of an unbound claim may not be created where its Pod is scheduled")

// claimReader reads the claims of a Pod that would get a DoNotSchedule spread constraint, or that is kept off reserved
// nodes. The reads from the API server count against the rate limit of the namespace's tenant.
type claimReader struct {
	volumes review.Volumes
	reader  client.Reader                                                           // uncached, because a StatefulSet creates a claim just before its Pod
	acquire func(ctx context.Context, namespace string) (release func(), err error) // applies the tenant's limit
}

// boundVolumes implements review.Options.BoundVolumes. It returns the volumes of the claims that are bound. For
// an unbound claim whose volume may not follow the Pod, it returns errVolumeMayBeElsewhere.
//
// If there is any volume or any error, the caller relaxes the Pod's spread constraint to ScheduleAnyway. An
// error never fails the Pod's admission. To leave time for the rest of the review, the reads use at most half
// of the request's remaining time.
func (c claimReader) boundVolumes(ctx context.Context, namespace string, claims []string) ([]*corev1.PersistentVolume, error) {
	timeout := volumeReadTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(deadline)/2)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	var volumes []*corev1.PersistentVolume
	for _, claim := range claims {
		volume, err := c.volumes.Bound(ctx, namespace, claim)
		if err != nil {
			return nil, err
		}
		if volume != nil {
			volumes = append(volumes, volume)
			continue
		}
		if err := c.checkUnbound(ctx, namespace, claim); err != nil {
			return nil, err
		}
	}
	return volumes, nil
}

// checkUnbound returns nil if the volume of a claim will be created wherever its Pod is scheduled.
// A claim that does not exist passes, because the dry run of a StatefulSet has none yet.
func (c claimReader) checkUnbound(ctx context.Context, namespace, name string) error {
	release, err := c.acquire(ctx, namespace)
	if err != nil {
		return err
	}
	defer release()

	// The claim must ask for a new, empty volume that has no node yet.
	var claim corev1.PersistentVolumeClaim
	if err := c.reader.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, &claim); err != nil {
		return client.IgnoreNotFound(err)
	}
	spec := &claim.Spec
	isPlaced := spec.VolumeName != "" || claim.Annotations[selectedNodeAnnotation] != ""
	hasSource := spec.DataSource != nil || spec.DataSourceRef != nil || spec.Selector != nil
	hasClass := spec.StorageClassName != nil && *spec.StorageClassName != ""
	if isPlaced || hasSource || !hasClass {
		return errVolumeMayBeElsewhere
	}

	// Its StorageClass must create the volume wherever the Pod is scheduled.
	var class storagev1.StorageClass
	if err := c.reader.Get(ctx, client.ObjectKey{Name: *spec.StorageClassName}, &class); err != nil {
		return err
	}
	waitsForPod := class.VolumeBindingMode != nil && *class.VolumeBindingMode == storagev1.VolumeBindingWaitForFirstConsumer
	if !waitsForPod || len(class.AllowedTopologies) > 0 {
		return errVolumeMayBeElsewhere
	}
	return nil
}
