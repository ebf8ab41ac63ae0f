package audit

import (
	"context"
	"errors"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/state"
)

// boundVolumesFrom returns review.Options.BoundVolumes for an Evaluator. Files without claims describe
// a cluster in which none is bound.
func (c *volumeCache) boundVolumesFrom(objects Objects) func(context.Context, string, []string) ([]*corev1.PersistentVolume, error) {
	return func(ctx context.Context, namespace string, claims []string) (volumes []*corev1.PersistentVolume, _ error) {
		for _, claim := range claims {
			volume, err := c.boundVolume(ctx, objects, namespace, claim)
			if err != nil && !errors.Is(err, state.ErrNotInFiles) {
				return nil, err
			}
			if volume != nil {
				volumes = append(volumes, volume)
			}
		}
		return volumes, nil
	}
}
