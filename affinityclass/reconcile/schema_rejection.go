package reconcile

import (
	"context"

	"k8s.io/client-go/tools/record"
	ctrlreconcile "sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// This file detects HelmReleases whose chart has a values schema that rejects the injected
// AffinityClass.

// Closed detects releases that fail to install because the chart's values schema is closed, and so rejects the
// injected _scheduling key. It queues them for closedSchemaReconciler. The server calls Changed for every change of
// a release.
type Closed struct {
	enqueuer
	Releases interface {
		Release(namespace, name string) (*lineage.Object, bool)
		All() []*lineage.Object
	}
}

// Changed handles a change of a release. before is nil on creation, and after on deletion.
func (c *Closed) Changed(before, after *lineage.Object) {
	if hasClosedSchema(after) && !hasClosedSchema(before) {
		c.enqueueAfter(0, after.NamespacedName())
	}
}

// hasClosedSchema reports whether a release, which may be nil, has a class and fails because its chart's
// schema is closed: it rejects keys that it does not list.
func hasClosedSchema(release *lineage.Object) bool {
	return release != nil && release.Release.Closed && release.Labels[policy.ClassLabel] != ""
}

// start connects c to the controller's queue, and adds the releases that fail already. Changed drops its releases
// until then.
func (c *Closed) start(ctx context.Context, q queue) error {
	c.attach(ctx, q)
	for _, release := range c.Releases.All() {
		if hasClosedSchema(release) {
			q.Add(request(release.NamespacedName()))
		}
	}
	return nil
}

// SchemaClosed means that the chart's values schema rejects the class.
//
// It is also the reason of an Event on the release.
//
// Code: 0. Fix: Choose another delivery form. See docs/guides/charts.md#charts-that-you-do-not-maintain.
//
//reference:table affinityctl
const SchemaClosed = "SchemaClosed"

// closedSchemaReconciler records an Event that explains how to fix the release. Flux's own Event
// only reports the schema error.
type closedSchemaReconciler struct {
	releases interface {
		Release(namespace, name string) (*lineage.Object, bool)
	}
	recorder record.EventRecorder
}

// Reconcile records the Event if the release still fails for this reason.
func (t *closedSchemaReconciler) Reconcile(_ context.Context, req ctrlreconcile.Request) (ctrlreconcile.Result, error) {
	if release, found := t.releases.Release(req.Namespace, req.Name); found && hasClosedSchema(release) {
		warnOnRelease(t.recorder, release, SchemaClosed, delivery.ClosedSchemaAdvice)
	}
	return ctrlreconcile.Result{}, nil
}
