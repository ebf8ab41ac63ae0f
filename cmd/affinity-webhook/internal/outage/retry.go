package outage

import (
	"context"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	// roundInterval is how soon the leader notices that the server is back, or that the policy has changed.
	roundInterval  = 5 * time.Second
	requestTimeout = 10 * time.Second
)

// Retrier ends the backoff of the controllers whose Pods were rejected because the server did not answer.
//
// A controller doubles its delay after each failed sync, up to 17 minutes, and syncs whenever one of its Pods
// changes. Three Pods that terminate during an outage are enough to reach the maximum within seconds. See
// https://github.com/kubernetes/kubernetes/issues/132805.
type Retrier struct {
	WatchEvents EventWatcher
	Client      client.Client // must not be cached
	// Probe returns an error unless the API server reaches the server.
	Probe func(context.Context) error
	// Denials gets the workloads that the server has denied.
	Denials *DenialRetrier
	// Recheck, if set, gets the namespace of each workload whose Pod was rejected as in an outage.
	Recheck func(namespace string)
	Log     logr.Logger

	blocked      blockedWorkloads
	lastProbe    time.Time
	lastProbeErr string
}

// Run retries workloads until ctx ends. The denied ones have a goroutine of their own, so that they cannot delay the
// retries after an outage.
func (r *Retrier) Run(ctx context.Context) {
	stopBlocked, stopDenied := r.blocked.start(checkInterval), r.Denials.denied.start(denialCheckInterval)
	defer stopBlocked()
	defer stopDenied()

	var tasks wait.Group
	defer tasks.Wait()
	tasks.Start(func() { r.WatchEvents.forEach(ctx, r.Log, "reason=FailedCreate", r.recordFailure) })
	tasks.Start(func() { wait.UntilWithContext(ctx, r.Denials.retryDue, roundInterval) })

	wait.UntilWithContext(ctx, r.retryDue, roundInterval)
}

// RetrySoon retries the blocked workloads of a namespace in the next round. It is safe for concurrent use.
func (r *Retrier) RetrySoon(namespace string) { r.blocked.checkSoon(namespace) }

func (r *Retrier) retryDue(ctx context.Context) {
	probeInterval := r.blocked.probeInterval(r.Denials.denied.isDenied)
	if probeInterval == 0 || time.Since(r.lastProbe) < probeInterval {
		return
	}
	r.lastProbe = time.Now()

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

	// The denied workloads come last, because the end of an outage is unlikely to help them.
	for _, due := range r.blocked.takeDue(r.Denials.denied.isDenied) {
		isFirstCheck := due.checksLeft == checksPerOutage-1
		err := r.retry(ctx, due.workload, isFirstCheck)
		if client.IgnoreNotFound(err) != nil && ctx.Err() == nil {
			r.Log.Error(err, "could not end the backoff of a workload", due.logValues()...)
		}
	}
}

// retry patches a workload if it may lack Pods.
func (r *Retrier) retry(ctx context.Context, w workload, isFirstCheck bool) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	object, err := readWorkload(ctx, r.Client, w)
	if err != nil {
		return err
	}

	// After a scale-down, the surplus Pods of a StatefulSet can hide a missing one, so the first check does not trust
	// its status.
	distrustsStatus := isFirstCheck && w.kind == "StatefulSet"
	if !distrustsStatus && !mayLackPods(object) {
		return nil
	}

	if err := endBackoff(ctx, r.Client, object); err != nil {
		return err
	}
	r.Log.Info("cleared status.observedGeneration of a workload, so that its controller retries after an outage", w.logValues()...)
	return nil
}
