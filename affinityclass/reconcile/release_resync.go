package reconcile

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/time/rate"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrlreconcile "sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// This file updates HelmReleases whose AffinityClass is out of date. It patches an annotation (a
// "touch"), so that the admission webhook computes the class again.

// The rate limit for touches. Each is a write that goes through admission, and one that changes the
// release makes Flux upgrade it.
const (
	touchesPerSecond = 10
	touchBurst       = 10
)

// The backoff for touching a release again when its class is still stale. Admission may have denied
// the touch, or a replica with a stale cache may have handled it.
const (
	minBackoff = time.Second
	maxBackoff = 10 * time.Minute
)

// resyncReconciler touches releases whose class is out of date: it patches an annotation, so that
// admission derives the class again.
type resyncReconciler struct {
	releases Releases
	adopt    *Adoption
	writer   client.Writer
	now      func() time.Time
	limiter  *rate.Limiter
	backoff  workqueue.TypedRateLimiter[ctrlreconcile.Request]
	quotas   tenantQuotas
	dryRuns  dryRunQueue
}

func (c *Children) newResyncReconciler(writer client.Writer) *resyncReconciler {
	return &resyncReconciler{
		releases: c.releases, adopt: c.Adopt, writer: writer, now: time.Now,
		limiter: rate.NewLimiter(touchesPerSecond, touchBurst), backoff: newBackoff(),
		quotas: tenantQuotas{}, dryRuns: newDryRunQueue(),
	}
}

func newBackoff() workqueue.TypedRateLimiter[ctrlreconcile.Request] {
	return workqueue.NewTypedItemExponentialFailureRateLimiter[ctrlreconcile.Request](minBackoff, maxBackoff)
}

// Reconcile touches a release if its own class is out of date, and its children that do not have
// its class. It requeues until all are current. Deeper descendants follow when their parents
// change.
func (r *resyncReconciler) Reconcile(ctx context.Context, req ctrlreconcile.Request) (ctrlreconcile.Result, error) {
	parent, found := r.releases.Release(req.Namespace, req.Name)
	if !found {
		r.backoff.Forget(req)
		r.dryRuns.forget(req)
		return ctrlreconcile.Result{}, nil
	}

	quota := r.quotas.forNamespace(req.Namespace)
	if quota.exhausted() {
		return ctrlreconcile.Result{RequeueAfter: minBackoff}, nil
	}

	// Find the releases that need a touch: this one, and its children.
	began := time.Now()
	changed, dryRunDelay, dryRunErr := r.dryRunTouch(ctx, req, parent)
	quota.chargeSince(began)
	// The release is stale if a touch would change it, or if its class can now be derived.
	stale := slices.Concat(changed, r.adopt.derivable(parent), staleChildren(parent, r.releases.Children(req.Namespace, req.Name)))
	if len(stale) == 0 && dryRunErr == nil {
		r.backoff.Forget(req)
		return ctrlreconcile.Result{RequeueAfter: cmp.Or(dryRunDelay, r.adopt.recheckDelay(parent, underivedInterval))}, nil
	}

	// Touch only one batch, so that other releases are not starved.
	failures := []error{dryRunErr}
	for _, release := range stale[:min(touchBurst, len(stale))] {
		if quota.exhausted() || !quota.touches.Allow() {
			return ctrlreconcile.Result{RequeueAfter: minBackoff}, errors.Join(failures...)
		}
		if r.limiter.Wait(ctx) != nil {
			return ctrlreconcile.Result{}, nil // shutting down; the next leader checks every parent
		}

		began := time.Now()
		_, err := r.touch(ctx, release)
		quota.chargeSince(began)
		failures = append(failures, err)
	}
	if err := errors.Join(failures...); err != nil {
		return ctrlreconcile.Result{}, err
	}

	// Come back to check that the touches worked, and to touch the next batch. Each call of When
	// doubles the next backoff. A release with a recheck delay comes back after that delay if it is
	// shorter, or if nothing else is waiting for a touch.
	backoff := r.backoff.When(req)
	recheck := r.adopt.recheckDelay(parent, backoff)
	// This is an approximation: the one stale release can also be a child.
	onlyParentIsStale := len(stale) == 1
	if recheck > 0 && (recheck < backoff || onlyParentIsStale) {
		return ctrlreconcile.Result{RequeueAfter: recheck}, nil
	}
	return ctrlreconcile.Result{RequeueAfter: backoff}, nil
}

// touch patches ResolveAnnotation on a release and returns the resulting metadata, which has no UID
// if the release no longer exists.
func (r *resyncReconciler) touch(ctx context.Context, release *lineage.Object, options ...client.PatchOption) (*metav1.PartialObjectMetadata, error) {
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"annotations": map[string]string{
		policy.ResolveAnnotation: r.now().UTC().Format(time.RFC3339Nano),
	}}})
	if err != nil {
		return nil, err
	}

	object := &metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Namespace: release.Namespace, Name: release.Name}}
	object.SetGroupVersionKind(lineage.HelmRelease.WithVersion("v2"))
	if err := r.writer.Patch(ctx, object, client.RawPatch(types.MergePatchType, patch), options...); client.IgnoreNotFound(err) != nil {
		return nil, fmt.Errorf("patch HelmRelease %s/%s to update its class: %w", release.Namespace, release.Name, err)
	}
	return object, nil
}

// dryRunTouch uses a dry run to find out whether a touch would change a release, and returns a
// slice with the release if so. If the dry run has to wait for the rate limit, it returns the delay
// instead.
func (r *resyncReconciler) dryRunTouch(ctx context.Context, req ctrlreconcile.Request, release *lineage.Object) ([]*lineage.Object, time.Duration, error) {
	if !r.adopt.mayDiffer(release) {
		r.dryRuns.forget(req)
		return nil, 0, nil
	}
	if wait := r.dryRuns.acquire(req); wait > 0 {
		return nil, wait, nil
	}

	touched, err := r.touch(ctx, release, client.DryRunAll)
	if err != nil || unchangedByTouch(release, touched) {
		return nil, 0, err
	}
	return []*lineage.Object{release}, 0, nil
}

// unchangedByTouch reports whether a touch left the class, its source, the delivery record and the
// generation unchanged. A deleted release counts as unchanged.
func unchangedByTouch(release *lineage.Object, touched *metav1.PartialObjectMetadata) bool {
	if touched.UID == "" {
		return true
	}

	before := policy.ReadDerived(release.Labels, release.Annotations)
	after := policy.ReadDerived(touched.Labels, touched.Annotations)
	return before.Class == after.Class &&
		before.Source == after.Source &&
		release.Release.Generation == touched.Generation &&
		release.Annotations[delivery.RecordAnnotation] == touched.Annotations[delivery.RecordAnnotation]
}
