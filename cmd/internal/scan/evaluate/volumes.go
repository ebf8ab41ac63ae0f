package evaluate

import (
	"context"
	"fmt"
	"sync/atomic"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/volumes"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// newVolumeCache returns an empty cache of the claims and volumes in objects, which may be nil. If files hold no object of
// a kind at all, the kind counts as unread.
func newVolumeCache(s *state.State, objects inventory.Objects) *volumes.Cache {
	files, isFiles := objects.(inventory.FileObjects)
	if objects != nil && !isFiles {
		return &volumes.Cache{List: objects.List}
	}

	cache := &volumes.Cache{}
	cache.List = func(ctx context.Context, kind schema.GroupKind, namespace string, visit func(*manifest.Document) error) error {
		// The State has all claims of checked manifests. Beside a snapshot, it may have only those that a change adds.
		stateMayHaveAll := !isFiles || kind != state.PersistentVolumeClaim
		if len(files[kind]) == 0 && (!stateMayHaveAll || s.Count(kind) == 0) {
			return &state.Unread{Kind: kind, Reason: fmt.Errorf("%s: %w", state.Resource(kind), state.ErrNotInFiles)}
		}
		return files.List(ctx, kind, namespace, visit)
	}
	if isFiles {
		cache.Decoded = func(name string) *corev1.PersistentVolume { return s.Placement().Volume(name) }
	}
	return cache
}

// WatchVolumes returns a copy of the Evaluator, and a function that reports whether any review of that copy has read the
// volumes of a Pod. The verdict may then not hold for a Pod that has other claims. One verdict can take several reviews,
// and those that it discards count too.
func (e *Evaluator) WatchVolumes() (_ *Evaluator, hasReadVolumes func() bool) {
	var wasRead atomic.Bool
	watch := func(original *Evaluator) *Evaluator {
		watched := *original
		watched.Options.Storage = watchedStorage{Storage: e.Options.Storage, wasRead: &wasRead}
		watched.Reviewer, watched.exemptAllReviewer = watched.newReviewers()
		return &watched
	}

	watched := watch(e)
	if e.Tenantless != nil {
		watched.Tenantless = watch(e.Tenantless)
	}
	return watched, wasRead.Load
}

// watchedStorage records whether a claim is read. The other reads follow from a claim, or from a template that all
// replicas share.
type watchedStorage struct {
	volume.Storage
	wasRead *atomic.Bool
}

func (w watchedStorage) Claim(ctx context.Context, namespace, name string) (*corev1.PersistentVolumeClaim, error) {
	w.wasRead.Store(true)
	return w.Storage.Claim(ctx, namespace, name)
}
