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
//
// A release needs a touch in three cases:
//
//   - A dry run of the touch shows that admission would change the release.
//   - It was stored without admission, and the class that it names can now be applied.
//   - It is a child, which means that another release deployed it, and it lacks that parent's class.
//
// Each request checks the named release for the first two cases, and its children for the third.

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
	release, found := r.releases.Release(req.Namespace, req.Name)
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
	changedByDryRun, dryRunDelay, dryRunErr := r.dryRunTouch(ctx, req, release)
	quota.chargeSince(began)
	nowDerivable := r.adopt.derivable(release) // like changedByDryRun, it holds this release or nothing
	children := staleChildren(release, r.releases.Children(req.Namespace, req.Name))
	stale := slices.Concat(changedByDryRun, nowDerivable, children)

	if len(stale) == 0 && dryRunErr == nil {
		// Come back when a postponed dry run is due, or else at the next periodic check, if there is one.
		r.backoff.Forget(req)
		periodicDelay := r.adopt.recheckDelay(release, underivedInterval) // 0 if there is no periodic check
		return ctrlreconcile.Result{RequeueAfter: cmp.Or(dryRunDelay, periodicDelay)}, nil
	}

	// Touch only one batch, so that other releases are not starved.
	batch := stale[:min(touchBurst, len(stale))]
	failures := []error{dryRunErr} // errors.Join skips the nil entries
	for _, outdated := range batch {
		if quota.exhausted() || !quota.touches.Allow() {
			return ctrlreconcile.Result{RequeueAfter: minBackoff}, errors.Join(failures...)
		}
		if r.limiter.Wait(ctx) != nil {
			return ctrlreconcile.Result{}, nil // shutting down; the next leader checks every parent
		}

		began := time.Now()
		_, err := r.touch(ctx, outdated)
		quota.chargeSince(began)
		failures = append(failures, err)
	}
	if err := errors.Join(failures...); err != nil {
		return ctrlreconcile.Result{}, err
	}

	return ctrlreconcile.Result{RequeueAfter: r.delayAfterTouches(req, release, len(stale))}, nil
}

// delayAfterTouches returns when to check that the touches worked, and to touch the next batch. Each call
// doubles the request's backoff. The delay depends on the release:
//
//   - If it is underived (it names a class that admission has not applied yet), the delay is the shorter of the
//     backoff and underivedInterval.
//   - If it may name a class in valuesFrom, it is checked at a fixed interval: valuesFromInterval, or
//     unresolvedInterval while its class is unknown. The delay is the shorter of the backoff and that interval.
//   - Otherwise the delay is the backoff.
//
// The valuesFrom case has one exception. If only one release was stale, the delay is the fixed interval even if
// the backoff is shorter. No batch is left to touch, so an earlier check would cost a dry run only to confirm one
// touch. If that touch had no effect, the periodic check repeats it.
func (r *resyncReconciler) delayAfterTouches(req ctrlreconcile.Request, release *lineage.Object, staleCount int) time.Duration {
	backoff := r.backoff.When(req)
	periodic := r.adopt.recheckDelay(release, backoff)
	isCheckedPeriodically := periodic > 0
	if isCheckedPeriodically && (periodic < backoff || staleCount == 1) {
		return periodic
	}
	return backoff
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
	wasDeleted := touched.UID == ""
	if wasDeleted {
		return true
	}

	before := policy.ReadDerived(release.Labels, release.Annotations)
	after := policy.ReadDerived(touched.Labels, touched.Annotations)
	return before.Class == after.Class &&
		before.Source == after.Source &&
		release.Release.Generation == touched.Generation &&
		release.Annotations[delivery.RecordAnnotation] == touched.Annotations[delivery.RecordAnnotation]
}
