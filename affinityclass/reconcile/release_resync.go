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
	touchesAtOnce    = 10
)

// How long until a part that was touched and still has another class is touched
// again. Its admission may have been refused, or judged by a replica that was
// behind.
const (
	firstPause = time.Second
	maxPause   = 10 * time.Minute
)

// toucher reconciles one release at a time, with its parts.
type toucher struct {
	releases Releases
	adopt    *Adoption
	writer   client.Writer
	now      func() time.Time
	bucket   *rate.Limiter
	pauses   workqueue.TypedRateLimiter[ctrlreconcile.Request]
	shares   shares
	trials   trials
}

func (c *Children) toucher(writer client.Writer) *toucher {
	return &toucher{
		releases: c.releases, adopt: c.Adopt, writer: writer, now: time.Now,
		bucket: rate.NewLimiter(touchesPerSecond, touchesAtOnce), pauses: newPauses(),
		shares: shares{}, trials: newTrials(),
	}
}

func newPauses() workqueue.TypedRateLimiter[ctrlreconcile.Request] {
	return workqueue.NewTypedItemExponentialFailureRateLimiter[ctrlreconcile.Request](firstPause, maxPause)
}

// Reconcile touches the release if it awaits its class, and the parts that do not have
// it, and comes back until they have. What is below them follows by their own change.
func (t *toucher) Reconcile(ctx context.Context, req ctrlreconcile.Request) (ctrlreconcile.Result, error) {
	parent, found := t.releases.Release(req.Namespace, req.Name)
	if !found {
		t.pauses.Forget(req)
		t.trials.forget(req)
		return ctrlreconcile.Result{}, nil
	}
	share, began := t.shares.of(req.Namespace), time.Now()
	if share.spent() {
		return ctrlreconcile.Result{RequeueAfter: firstPause}, nil
	}
	taken, wait, err := t.try(ctx, req, parent)
	share.take(began)
	stray := slices.Concat(taken, t.adopt.awaits(parent), strays(parent, t.releases.Children(req.Namespace, req.Name)))
	if len(stray) == 0 && err == nil {
		t.pauses.Forget(req)
		return ctrlreconcile.Result{RequeueAfter: cmp.Or(wait, t.adopt.pause(parent, adoptAgain))}, nil
	}
	failures := []error{err}
	for _, child := range stray[:min(touchesAtOnce, len(stray))] { // others have their turn in between
		if share.spent() || !share.touches.Allow() {
			return ctrlreconcile.Result{RequeueAfter: firstPause}, errors.Join(failures...)
		}
		if t.bucket.Wait(ctx) != nil {
			return ctrlreconcile.Result{}, nil // the end: who is elected next looks at every parent
		}
		began = time.Now()
		_, err := t.touch(ctx, child)
		share.take(began)
		failures = append(failures, err)
	}
	if err := errors.Join(failures...); err != nil {
		return ctrlreconcile.Result{}, err
	}
	next := t.pauses.When(req)
	if adopted := t.adopt.pause(parent, next); adopted > 0 && (adopted < next || len(stray) == 1) {
		next = adopted
	}
	return ctrlreconcile.Result{RequeueAfter: next}, nil
}

// touch has a release derived anew: its admission does that. What it is then is given back.
func (t *toucher) touch(ctx context.Context, release *lineage.Object, options ...client.PatchOption) (*metav1.PartialObjectMetadata, error) {
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"annotations": map[string]string{
		policy.ResolveAnnotation: t.now().UTC().Format(time.RFC3339Nano),
	}}})
	if err != nil {
		return nil, err
	}
	object := &metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Namespace: release.Namespace, Name: release.Name}}
	object.SetGroupVersionKind(lineage.HelmRelease.WithVersion("v2"))
	if err := t.writer.Patch(ctx, object, client.RawPatch(types.MergePatchType, patch), options...); client.IgnoreNotFound(err) != nil {
		return nil, fmt.Errorf("touch HelmRelease %s/%s: %w", release.Namespace, release.Name, err)
	}
	return object, nil
}

// try gives the release itself where a touch would change what is derived of it: a dry run
// tells, of which nothing is stored. Or it says when to come again for that.
func (t *toucher) try(ctx context.Context, req ctrlreconcile.Request, release *lineage.Object) ([]*lineage.Object, time.Duration, error) {
	if !t.adopt.mayDiffer(release) {
		t.trials.forget(req)
		return nil, 0, nil
	}
	if wait := t.trials.turn(req); wait > 0 {
		return nil, wait, nil
	}
	touched, err := t.touch(ctx, release, client.DryRunAll)
	if err != nil || same(release, touched) {
		return nil, 0, err
	}
	return []*lineage.Object{release}, 0, nil
}

// same says whether a touch has changed neither what the release bears of its class nor its
// spec, by the generation. One that is gone is the same.
func same(release *lineage.Object, touched *metav1.PartialObjectMetadata) bool {
	before, after := policy.ReadDerived(release.Labels, release.Annotations), policy.ReadDerived(touched.Labels, touched.Annotations)
	return touched.UID == "" || before.Class == after.Class && before.Source == after.Source && release.Release.Generation == touched.Generation
}
