package cluster

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/lineage"
)

// confirmMissing returns the error for a kind that is cached as unserved, or nil if discovery
// must run again.
//
// For most kinds a stale entry only delays a Pod, which is safe. For HelmReleases it would admit
// the Pod as unmanaged, so their absence is checked every time with one cheap, shared request.
func (k *kindResolver) confirmMissing(ctx context.Context, kind schema.GroupKind) error {
	if kind != lineage.HelmRelease {
		return lineage.ErrNoKind
	}
	absent, err := k.releaseGroupCalls.Do(ctx, struct{}{}, Now(), k.isReleaseGroupAbsent)
	switch {
	case err != nil:
		return fmt.Errorf("ask whether releases are served: %w", err)
	case absent:
		return lineage.ErrNoKind
	}
	return nil
}

// isReleaseGroupAbsent reports whether a ready API server lacks the HelmRelease API group.
func (k *kindResolver) isReleaseGroupAbsent(ctx context.Context) (bool, error) {
	if err := k.reader.Ready(ctx); err != nil {
		return false, err
	}
	err := k.client.RESTClient().Get().AbsPath("/apis/" + lineage.HelmRelease.Group).Do(ctx).Error()
	k.reader.observer.LiveRead(Discovery, resultOf(err))
	if apierrors.IsNotFound(err) {
		return true, nil
	}
	return false, err
}
