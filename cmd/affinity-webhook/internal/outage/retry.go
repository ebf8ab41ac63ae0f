package outage

import (
	"context"
	"fmt"
	"time"

	"github.com/go-logr/logr"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	// roundInterval is how soon the leader notices that the server is back.
	roundInterval  = 5 * time.Second
	requestTimeout = 10 * time.Second
)

// retryPatch makes a controller sync its object at once, which also restores the field. An annotation would make
// some operators replace the object. The chart's templates/policy/workload-retry.yaml lets the server change
// nothing else.
const retryPatch = `{"status":{"observedGeneration":null}}`

// Retrier ends the backoff of the controllers whose Pods were rejected because the server did not answer.
//
// A controller doubles its delay after each failed sync, up to 17 minutes, and syncs whenever one of its Pods
// changes. Three Pods that terminate during an outage are enough to reach the maximum within seconds. See
// https://github.com/kubernetes/kubernetes/issues/132805.
type Retrier struct {
	// WatchEvents watches the Events of all namespaces.
	WatchEvents func(context.Context, metav1.ListOptions) (watch.Interface, error)
	Client      client.Client // must not be cached
	// Probe returns an error unless the API server reaches the server.
	Probe func(context.Context) error
	Log   logr.Logger

	blocked      blockedWorkloads
	lastProbeErr string
}

// Run retries workloads until ctx ends. While no workload fails to create Pods, it only watches Events.
func (r *Retrier) Run(ctx context.Context) {
	var watcher wait.Group
	defer watcher.Wait()
	watcher.StartWithContext(ctx, r.watchFailures)

	wait.UntilWithContext(ctx, r.retryDue, roundInterval)
}

func (r *Retrier) retryDue(ctx context.Context) {
	due, tracksAny := r.blocked.due()
	if !tracksAny {
		return
	}

	// During the outage, each retry could occupy a worker of the controller for a webhook's whole timeout. The
	// server's own ReplicaSet needs those workers too.
	if err := r.Probe(ctx); err != nil {
		if err.Error() != r.lastProbeErr {
			r.Log.Info("workloads will be retried when the API server reaches the server", "error", err.Error())
		}
		r.lastProbeErr = err.Error()
		r.blocked.noteOutage()
		return
	}
	r.lastProbeErr = ""

	for _, w := range due {
		err := r.retry(ctx, w)
		if client.IgnoreNotFound(err) != nil && ctx.Err() == nil {
			r.Log.Error(err, "could not end the backoff of a workload", "kind", w.kind, "namespace", w.Namespace, "name", w.Name)
		}
	}
}

// retry patches a workload if it may lack Pods.
func (r *Retrier) retry(ctx context.Context, w workload) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	isFirstCheck := r.blocked.countCheck(w)
	object := newWorkloadObject(w.kind)
	if err := r.Client.Get(ctx, w.ObjectKey, object); err != nil {
		return fmt.Errorf("read it: %w", err)
	}
	if !mayLackPods(object, isFirstCheck) {
		return nil
	}

	if err := r.Client.Status().Patch(ctx, object, client.RawPatch(types.MergePatchType, []byte(retryPatch))); err != nil {
		return fmt.Errorf("patch its status: %w", err)
	}
	r.Log.Info("cleared status.observedGeneration of a workload, so that its controller retries after an outage",
		"kind", w.kind, "namespace", w.Namespace, "name", w.Name)
	return nil
}

// newWorkloadObject returns an empty object of a kind, or nil if the kind is not retried. A Job needs no help,
// because its controller backs off for at most a minute.
func newWorkloadObject(kind string) client.Object {
	switch kind {
	case "ReplicaSet":
		return &appsv1.ReplicaSet{}
	case "StatefulSet":
		return &appsv1.StatefulSet{}
	case "DaemonSet":
		return &appsv1.DaemonSet{}
	}
	return nil
}

func mayLackPods(object client.Object, isFirstCheck bool) bool {
	switch set := object.(type) {
	case *appsv1.ReplicaSet:
		return set.Status.Replicas < ptr.Deref(set.Spec.Replicas, 1)
	case *appsv1.StatefulSet:
		// Its status can count a Pod that the controller has failed to create, but never as ready. After a
		// scale-down, surplus Pods can also hide a missing one, so the first check does not trust the status.
		return isFirstCheck || set.Status.ReadyReplicas < ptr.Deref(set.Spec.Replicas, 1)
	case *appsv1.DaemonSet:
		scheduled := set.Status.UpdatedNumberScheduled // with maxSurge, a node keeps its old Pod until it has a new one
		if set.Spec.UpdateStrategy.Type == appsv1.OnDeleteDaemonSetStrategyType {
			scheduled = set.Status.CurrentNumberScheduled
		}
		return scheduled < set.Status.DesiredNumberScheduled
	}
	return false
}
