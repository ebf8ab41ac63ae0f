package reconcile

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/record"
	ctrlreconcile "sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// This file records Events on HelmReleases whose class does not reach their Pods. Flux reports such
// a release as ready, and nothing fails until one of its Pods has to be replaced.
//
// A class reaches the Pods either by delivery, in which admission edits the release so that the chart renders
// the class, or by injection into each new Pod. Admission sees only the releases in governed namespaces, which
// are those in which classes are enforced. ReleaseChecks enqueues releases, and checkReconciler checks them.

// The reasons of the Events that ReleaseChecks records.
const (
	// TemplatesViolateClass means that a ready release has Pod templates that violate its class.
	TemplatesViolateClass = "TemplatesViolateClass"
	// ClassNotDelivered means that a release's class is enforced in its target namespace, but is not
	// passed to the chart, because admission does not see releases in ungoverned namespaces.
	ClassNotDelivered = "ClassNotDelivered"
)

// ReleaseChecks enqueues the releases whose class may not reach their Pods. Every replica calls
// Changed and Namespace, but only the leader acts on them. It is safe for concurrent use.
type ReleaseChecks struct {
	enqueuer
	Releases interface {
		Release(namespace, name string) (*lineage.Object, bool)
		Deploying(namespace string) []*lineage.Object
		All() []*lineage.Object
	}
	Policy     func() *policy.Snapshot
	Deliveries delivery.Config
	// Violations returns a message, with the fix, for each Pod template of the release that violates
	// its class.
	Violations func(ctx context.Context, release *lineage.Object) ([]string, error)
}

const (
	// repeatInterval is how often a problem is checked and reported again. The API server deletes an
	// Event after an hour.
	repeatInterval = 30 * time.Minute
	// startupInterval spaces the checks that a new leader makes of all ready releases, because each
	// lists the workloads of a namespace.
	startupInterval = time.Second
)

// Changed handles a change of a release. before is nil on creation, and after on deletion.
func (c *ReleaseChecks) Changed(before, after *lineage.Object) {
	switch {
	case hasClass(after):
		c.enqueueAfter(debounceDelay, after.NamespacedName())
	case hasClass(before):
		c.enqueueAfter(0, before.NamespacedName()) // so that Reconcile forgets the last result
	}
}

// Namespace handles a change of a namespace. It does not block.
func (c *ReleaseChecks) Namespace(name string) {
	for _, release := range c.Releases.Deploying(name) {
		c.Changed(nil, release) // delayed, so the policy is updated by then
	}
}

// hasClass reports whether a release exists, deploys to this cluster, is not being deleted and has a class.
func hasClass(release *lineage.Object) bool {
	return release != nil && !release.Release.Remote && !release.Release.Terminating && policy.OfRelease(release).Class != ""
}

// start is the controller's event source. It enqueues every release that has a class, and then the
// releases that change, until ctx ends.
func (c *ReleaseChecks) start(ctx context.Context, q queue) error {
	c.attach(ctx, q)
	var delay time.Duration
	for _, release := range c.Releases.All() {
		if hasClass(release) {
			delay += startupInterval
			q.AddAfter(request(release.NamespacedName()), delay)
		}
	}
	return nil
}

// checkReconciler checks releases and records the Events.
type checkReconciler struct {
	checks   *ReleaseChecks
	recorder record.EventRecorder
	quotas   tenantQuotas
	last     map[ctrlreconcile.Request]checkResult
}

// checkInputs holds what a check depends on, so that status updates do not repeat it.
type checkInputs struct {
	uid         types.UID
	generation  int64
	class       string
	form        delivery.Form
	target      policy.Namespace
	undelivered bool // see ClassNotDelivered
}

// checkResult is the outcome of a release's last check.
type checkResult struct {
	inputs   checkInputs
	repeatAt time.Time // zero if there was no problem
}

func newCheckReconciler(checks *ReleaseChecks, recorder record.EventRecorder) *checkReconciler {
	return &checkReconciler{checks: checks, recorder: recorder, quotas: tenantQuotas{}, last: map[ctrlreconcile.Request]checkResult{}}
}

// inputsOf returns the inputs of a release's check, or false if there is nothing to check now.
func (c *ReleaseChecks) inputsOf(release *lineage.Object) (checkInputs, bool) {
	if !hasClass(release) {
		return checkInputs{}, false
	}

	current := c.Policy()
	target, targetIsGoverned := current.Namespace(release.TargetNamespace())
	_, seenByAdmission := current.Namespace(release.Namespace)
	selected, _ := c.Deliveries.Select(deliveryTarget(current, release)) // an invalid form delivers nothing either

	// The class must be delivered through the release, unless it is injected into the Pods or delivery
	// is turned off. Without admission, that works only if the author has set the _scheduling value.
	isInjected := target.Inject || selected.Form == delivery.Pod
	needsDelivery := !isInjected && selected.Form != delivery.None
	hasSchedulingValue := release.Release.Given
	inputs := checkInputs{
		uid:         release.UID,
		generation:  release.Release.Generation,
		class:       policy.OfRelease(release).Class,
		form:        selected.Form,
		target:      target,
		undelivered: needsDelivery && !seenByAdmission && !hasSchedulingValue,
	}

	// The templates are checked only after Flux has deployed the current spec, because an
	// upgrade in progress may still change them. A missing delivery can be reported at once.
	due := targetIsGoverned && (inputs.undelivered || release.Release.Settled())
	return inputs, due
}

// Reconcile records an Event if the release's class does not reach its Pods, and repeats it until
// the problem is fixed.
func (r *checkReconciler) Reconcile(ctx context.Context, req ctrlreconcile.Request) (ctrlreconcile.Result, error) {
	release, _ := r.checks.Releases.Release(req.Namespace, req.Name) // nil if it was deleted; inputsOf accepts that
	inputs, due := r.checks.inputsOf(release)
	if !due {
		delete(r.last, req)
		return ctrlreconcile.Result{}, nil
	}

	// Skip the check if nothing has changed, unless it is time to repeat the Event.
	last := r.last[req]
	hadProblem := !last.repeatAt.IsZero()
	mustRepeat := hadProblem && time.Until(last.repeatAt) <= 0
	if last.inputs == inputs && !mustRepeat {
		if !hadProblem {
			return ctrlreconcile.Result{}, nil
		}
		return ctrlreconcile.Result{RequeueAfter: max(0, time.Until(last.repeatAt))}, nil
	}

	// Each tenant may use only a share of this controller's time.
	quota := r.quotas.forNamespace(req.Namespace)
	if quota.exhausted() {
		return ctrlreconcile.Result{RequeueAfter: minBackoff}, nil
	}
	began := time.Now()
	reason, message, err := r.findProblem(ctx, release, &inputs)
	quota.chargeSince(began)

	// A problem is reported even if some other templates could not be evaluated.
	foundProblem := reason != ""
	switch {
	case foundProblem:
		warnOnRelease(r.recorder, release, reason, message)
		r.last[req] = checkResult{inputs: inputs, repeatAt: time.Now().Add(repeatInterval)}
		return ctrlreconcile.Result{RequeueAfter: repeatInterval}, nil
	case err != nil:
		return ctrlreconcile.Result{}, fmt.Errorf("check the Pod templates of HelmRelease %s: %w", req, err)
	}
	r.last[req] = checkResult{inputs: inputs}
	return ctrlreconcile.Result{}, nil
}

// findProblem returns the reason and message of an Event, or an empty reason. An error means that
// some templates were not evaluated.
func (r *checkReconciler) findProblem(ctx context.Context, release *lineage.Object, in *checkInputs) (reason, message string, err error) {
	if in.undelivered {
		return ClassNotDelivered, fmt.Sprintf("AffinityClass %q applies to the Pods in namespace %s, but is not passed to the chart because namespace %s is not governed; "+
			"annotate the release with %s: %s, or set the label %s on namespace %s",
			in.class, release.TargetNamespace(), release.Namespace, delivery.FormAnnotation, delivery.Pod, policy.EnforceLabel, release.Namespace), nil
	}

	violations, err := r.checks.Violations(ctx, release)
	if len(violations) == 0 {
		return "", "", err
	}
	return TemplatesViolateClass, fmt.Sprintf("the release is ready, but AffinityClass %q is violated by %d of its Pod templates, so standard and deny mode reject their next Pods, for example during a drain: %s",
		in.class, len(violations), violations[0]), err
}

func warnOnRelease(recorder record.EventRecorder, release *lineage.Object, reason, message string) {
	const maxMessageBytes = 1024 // the limit of events.k8s.io/v1
	recorder.Event(&corev1.ObjectReference{
		APIVersion: lineage.HelmRelease.Group + "/v2", Kind: lineage.HelmRelease.Kind,
		Namespace: release.Namespace, Name: release.Name, UID: release.UID,
	}, corev1.EventTypeWarning, reason, bounded.Shorten(message, maxMessageBytes))
}
