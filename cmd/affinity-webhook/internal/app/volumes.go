package app

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/webhook/review"
)

// volumeReadTimeout limits the reads of one Pod's claims and volumes.
const volumeReadTimeout = 700 * time.Millisecond

// boundVolumesFrom returns review.Options.BoundVolumes for the server. It uses at most half of the
// request's remaining time, so slow reads relax a Pod's spread and never fail its admission.
func boundVolumesFrom(source review.Volumes) func(context.Context, string, []string) ([]*corev1.PersistentVolume, error) {
	return func(ctx context.Context, namespace string, claims []string) (volumes []*corev1.PersistentVolume, _ error) {
		timeout := volumeReadTimeout
		if deadline, ok := ctx.Deadline(); ok {
			timeout = min(timeout, time.Until(deadline)/2)
		}
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		for _, claim := range claims {
			volume, err := source.Bound(ctx, namespace, claim)
			if err != nil {
				return nil, err
			}
			if volume != nil {
				volumes = append(volumes, volume)
			}
		}
		return volumes, nil
	}
}
