package outage

import (
	"context"
	"errors"
	"time"

	"github.com/go-logr/logr"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	appsv1client "k8s.io/client-go/kubernetes/typed/apps/v1"
	"k8s.io/client-go/tools/pager"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// retryDelays are the pauses before each round of retries. A leader can be elected long before the API server
// reaches any replica, for example without a CA bundle, so the rounds span the 15 minutes for which Pods can wait.
var retryDelays = []time.Duration{10 * time.Second, time.Minute, 2 * time.Minute, 4 * time.Minute, 8 * time.Minute}

// retryPatch makes a controller sync its object at once, which also restores the field. The chart's
// templates/policy/workload-retry.yaml lets the server change nothing else.
const retryPatch = `{"status":{"observedGeneration":null}}`

// Retrier ends the backoff of the controllers whose Pods may have waited for the server.
//
// A controller doubles its delay after each failed sync, up to 17 minutes, and syncs whenever one of its Pods
// changes. Three Pods that terminate during an outage are enough to reach the maximum within seconds.
type Retrier struct {
	Apps appsv1client.AppsV1Interface
	// Covers reports whether Pods can wait in a namespace.
	Covers func(namespace string) bool
	Log    logr.Logger
}

// Run returns after the last round. Each new leader calls it, because most outages end with an election.
func (r *Retrier) Run(ctx context.Context) {
	for _, delay := range retryDelays {
		select {
		case <-ctx.Done():
			return
		case <-time.After(delay):
		}

		if err := r.retryAll(ctx); err != nil && ctx.Err() == nil {
			r.Log.Error(err, "could not list the workloads that may have waited for the server; their controllers retry later")
		}
	}
}

func (r *Retrier) retryAll(ctx context.Context) error {
	listReplicaSets := func(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
		return r.Apps.ReplicaSets(metav1.NamespaceAll).List(ctx, options)
	}
	listStatefulSets := func(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
		return r.Apps.StatefulSets(metav1.NamespaceAll).List(ctx, options)
	}

	var errs []error
	for _, list := range []pager.ListPageFunc{listReplicaSets, listStatefulSets} {
		pages := pager.New(list)
		pages.PageBufferSize = 0 // the objects contain whole Pod templates
		err := pages.EachListItem(ctx, metav1.ListOptions{}, func(workload runtime.Object) error {
			r.retryIfPodsAreMissing(ctx, workload.(client.Object))
			return nil
		})
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func (r *Retrier) retryIfPodsAreMissing(ctx context.Context, workload client.Object) {
	namespace, name := workload.GetNamespace(), workload.GetName()
	if !r.Covers(namespace) {
		return
	}

	var err error
	switch set := workload.(type) {
	case *appsv1.ReplicaSet:
		if set.Status.Replicas < ptr.Deref(set.Spec.Replicas, 1) {
			_, err = r.Apps.ReplicaSets(namespace).Patch(ctx, name, types.MergePatchType, []byte(retryPatch), metav1.PatchOptions{}, "status")
		}
	case *appsv1.StatefulSet:
		// Its status can count a Pod that the controller has failed to create, but never as ready.
		if set.Status.ReadyReplicas < ptr.Deref(set.Spec.Replicas, 1) {
			_, err = r.Apps.StatefulSets(namespace).Patch(ctx, name, types.MergePatchType, []byte(retryPatch), metav1.PatchOptions{}, "status")
		}
	}
	if client.IgnoreNotFound(err) != nil {
		r.Log.Error(err, "could not end the backoff of a workload; its controller retries later", "namespace", namespace, "name", name)
	}
}
