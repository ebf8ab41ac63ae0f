package outage

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/go-logr/logr"
	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/review"
)

// DenialRetrier starts the Pods of denied workloads when a change of the policy, such as a class that arrives late,
// ends their denial. A Retrier runs it, and tells it which workloads are denied.
type DenialRetrier struct {
	State *state.State
	// Synced reports whether State has the whole policy and all nodes.
	Synced func() bool
	// Reviewer evaluates templates against State.
	Reviewer *review.Reviewer
	// Client must not be cached. It must not be that of the Retrier, whose rate limit is for outages.
	Client client.Client
	// Probe returns an error unless the API server reaches the server.
	Probe func(context.Context) error
	Log   logr.Logger

	denied deniedWorkloads
	// lastPolicy is the policy of the last round, and listedAt is that of the last complete list of DaemonSets.
	lastPolicy, listedAt *policy.Snapshot
}

func (r *DenialRetrier) retryDue(ctx context.Context) {
	if !r.Synced() {
		return
	}

	current := r.State.Policy()
	if r.lastPolicy != nil && r.lastPolicy != current {
		r.denied.notePolicyChange(func(namespace string) bool { return !current.SameFor(namespace, r.lastPolicy) })
	}
	r.lastPolicy = current

	if err := r.findUninjectedDaemonSets(ctx, current); err == nil {
		r.listedAt = current
	} else if ctx.Err() == nil {
		r.Log.Error(err, "could not look for DaemonSets whose template lacks its class")
	}

	// During an outage, the workloads stay due. The Retrier logs the error of the probe.
	if !r.denied.hasDue() || r.Probe(ctx) != nil {
		return
	}

	for _, due := range r.denied.takeDue(func(workload) bool { return false }) {
		result, isLast, err := r.check(ctx, due.workload, due.state)
		r.denied.setResult(due.workload, result, isLast)
		if err != nil && ctx.Err() == nil {
			r.Log.Error(err, "could not retry a denied workload", due.logValues()...)
		}
	}
}

// check retries a workload if that may start a Pod. isLast is true if another check under this policy is of no use.
func (r *DenialRetrier) check(ctx context.Context, w workload, last checkResult) (_ checkResult, isLast bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	object, err := readWorkload(ctx, r.Client, w)
	if apierrors.IsNotFound(err) {
		return checkResult{recovered: true}, true, nil
	}
	if err != nil {
		return last, false, err
	}

	// A new template makes the controller sync too. If the repair fails, a retry may still start some Pods.
	if set, isDaemonSet := object.(*appsv1.DaemonSet); isDaemonSet {
		repaired, err := r.repairDaemonSet(ctx, set)
		if repaired {
			return checkResult{}, false, nil
		}
		if err != nil {
			r.Log.Error(err, "could not inject the template of a DaemonSet; run kubectl rollout restart on it", w.logValues()...)
			if !mayLackPods(set) {
				return last, false, nil
			}
		}
	}
	if !mayLackPods(object) {
		return checkResult{recovered: true}, true, nil
	}

	// Another webhook can make a Pod valid although its template is not, so each new denial gets one retry.
	expected, err := r.expectedDenial(ctx, w, object)
	if err != nil {
		return last, false, err
	}
	if expected != "" && expected == last.retriedDespite {
		return last, true, nil
	}

	if err := endBackoff(ctx, r.Client, object); err != nil {
		return last, false, err
	}
	r.Log.Info("patched the status of a denied workload, so that its controller retries under the current policy", w.logValues()...)
	return checkResult{retriedDespite: expected}, false, nil
}

// expectedDenial returns the problem for which the server would deny the Pods of a workload, or "" if there is none.
func (r *DenialRetrier) expectedDenial(ctx context.Context, w workload, object client.Object) (string, error) {
	namespace, isGoverned := r.State.Policy().Namespace(w.Namespace)
	if !isGoverned {
		return "", nil
	}

	text, err := encodeWorkload(w.kind, object)
	if err != nil {
		return "", err
	}
	kind := object.GetObjectKind().GroupVersionKind().GroupKind()
	request, err := review.NewTemplate(w.Namespace, kind.Group, text)
	if err != nil {
		return "", fmt.Errorf("read its template: %w", err)
	}
	request.Mode, request.Now, request.BeforeMutation = namespace.Mode, time.Now(), true
	request.TemplateController, request.Creator.Username = &kind, policy.Creators(kind)[0] // an exemption may name the controller

	if verdict := r.Reviewer.Pod(ctx, request); verdict.Kind == review.Denied {
		return verdict.Problem, nil // the message also has fixes, which change with unrelated classes
	}
	return "", nil
}

// encodeWorkload returns the JSON of a workload. It first sets the object's kind, which the client leaves empty.
func encodeWorkload(kind string, object client.Object) ([]byte, error) {
	object.GetObjectKind().SetGroupVersionKind(workloadKinds[kind].version.WithKind(kind))
	return json.Marshal(object)
}
