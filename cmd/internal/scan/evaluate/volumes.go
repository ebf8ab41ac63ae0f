package evaluate

import (
	"context"
	"fmt"
	"sync/atomic"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/volumes"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// newVolumeCache returns an empty cache of the claims and volumes in objects, which may be nil. If files hold no claim at
// all, the claims count as unread.
func newVolumeCache(s *state.State, objects inventory.Objects) *volumes.Cache {
	files, isFiles := objects.(inventory.FileObjects)
	if objects != nil && !isFiles {
		return &volumes.Cache{List: objects.List}
	}

	cache := &volumes.Cache{}
	cache.List = func(ctx context.Context, kind schema.GroupKind, namespace string, visit func(*manifest.Document) error) error {
		if kind == state.PersistentVolumeClaim && len(files[kind]) == 0 {
			return &state.Unread{Kind: kind, Reason: fmt.Errorf("%s: %w", state.Resource(kind), state.ErrNotInFiles)}
		}
		return files.List(ctx, kind, namespace, visit)
	}
	if isFiles {
		cache.Decoded = func(name string) *corev1.PersistentVolume { return s.Placement().Volume(name) }
	}
	return cache
}

// ReadsVolumes calls run with a copy of the Evaluator, and reports whether any review of that copy has read the volumes
// of a Pod. The verdict may then not hold for a Pod that has other claims. One verdict can take several reviews, and
// those that it discards count too.
func (e *Evaluator) ReadsVolumes(run func(*Evaluator)) bool {
	read := e.Options.BoundVolumes
	if read == nil {
		run(e)
		return false
	}

	var wasRead atomic.Bool
	watch := func(original *Evaluator) *Evaluator {
		watched := *original
		watched.Options.BoundVolumes = func(ctx context.Context, namespace string, claims []string) ([]*corev1.PersistentVolume, error) {
			wasRead.Store(true)
			return read(ctx, namespace, claims)
		}
		watched.Reviewer, watched.exemptAllReviewer = watched.newReviewers()
		return &watched
	}

	watched := watch(e)
	if e.Tenantless != nil {
		watched.Tenantless = watch(e.Tenantless)
	}
	run(watched)
	return wasRead.Load()
}
