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

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// How fast releases are touched: each is a write that is reviewed, and one that
// changes something makes Flux upgrade a release.
const (
	touchesPerSecond = 10
	touchBurst       = 10
)

// How long until a part that was touched and still has another class is touched
// again. Its admission may have been refused, or judged by a replica that was
// behind.
const (
	minBackoff = time.Second
	maxBackoff = 10 * time.Minute
)

// resyncReconciler reconciles one release at a time, with its parts.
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

// Reconcile touches the release if it awaits its class, and the parts that do not have
// it, and comes back until they have. What is below them follows by their own change.
func (r *resyncReconciler) Reconcile(ctx context.Context, req ctrlreconcile.Request) (ctrlreconcile.Result, error) {
	parent, found := r.releases.Release(req.Namespace, req.Name)
	if !found {
		r.backoff.Forget(req)
		r.dryRuns.forget(req)
		return ctrlreconcile.Result{}, nil
	}
	quota, began := r.quotas.forNamespace(req.Namespace), time.Now()
	if quota.exhausted() {
		return ctrlreconcile.Result{RequeueAfter: minBackoff}, nil
	}
	changed, wait, err := r.dryRunTouch(ctx, req, parent)
	quota.chargeSince(began)
	stale := slices.Concat(changed, r.adopt.derivable(parent), staleChildren(parent, r.releases.Children(req.Namespace, req.Name)))
	if len(stale) == 0 && err == nil {
		r.backoff.Forget(req)
		return ctrlreconcile.Result{RequeueAfter: cmp.Or(wait, r.adopt.recheckDelay(parent, underivedInterval))}, nil
	}
	failures := []error{err}
	for _, child := range stale[:min(touchBurst, len(stale))] { // others have their turn in between
		if quota.exhausted() || !quota.touches.Allow() {
			return ctrlreconcile.Result{RequeueAfter: minBackoff}, errors.Join(failures...)
		}
		if r.limiter.Wait(ctx) != nil {
			return ctrlreconcile.Result{}, nil // the end: who is elected next looks at every parent
		}
		began = time.Now()
		_, err := r.touch(ctx, child)
		quota.chargeSince(began)
		failures = append(failures, err)
	}
	if err := errors.Join(failures...); err != nil {
		return ctrlreconcile.Result{}, err
	}
	next := r.backoff.When(req)
	if adopted := r.adopt.recheckDelay(parent, next); adopted > 0 && (adopted < next || len(stale) == 1) {
		next = adopted
	}
	return ctrlreconcile.Result{RequeueAfter: next}, nil
}

// touch has a release derived anew: its admission does that. What it is then is given back.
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
		return nil, fmt.Errorf("touch HelmRelease %s/%s: %w", release.Namespace, release.Name, err)
	}
	return object, nil
}

// dryRunTouch gives the release itself where a touch would change what is derived of it: a dry run
// tells, of which nothing is stored. Or it says when to come again for that.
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

// unchangedByTouch says whether a touch has changed neither what the release bears of its class nor its
// spec, by the generation. One that is gone is the same.
func unchangedByTouch(release *lineage.Object, touched *metav1.PartialObjectMetadata) bool {
	before, after := policy.ReadDerived(release.Labels, release.Annotations), policy.ReadDerived(touched.Labels, touched.Annotations)
	return touched.UID == "" || before.Class == after.Class && before.Source == after.Source && release.Release.Generation == touched.Generation
}
