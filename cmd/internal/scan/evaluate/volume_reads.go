package evaluate

import (
	"context"
	"sync/atomic"

	corev1 "k8s.io/api/core/v1"
)

type volumeReadsKey struct{}

// WatchVolumeReads returns a context for an evaluation, and a flag that is set if the evaluation reads the volumes of a
// Pod. Its verdict may then not hold for a Pod that has other claims.
func WatchVolumeReads(ctx context.Context) (context.Context, *atomic.Bool) {
	read := &atomic.Bool{}
	return context.WithValue(ctx, volumeReadsKey{}, read), read
}

type volumeReader = func(ctx context.Context, namespace string, claims []string) ([]*corev1.PersistentVolume, error)

// reportingReads returns a reader that sets the flag of WatchVolumeReads. It returns nil for nil.
func reportingReads(read volumeReader) volumeReader {
	if read == nil {
		return nil
	}
	return func(ctx context.Context, namespace string, claims []string) ([]*corev1.PersistentVolume, error) {
		if flag, isWatched := ctx.Value(volumeReadsKey{}).(*atomic.Bool); isWatched {
			flag.Store(true)
		}
		return read(ctx, namespace, claims)
	}
}
