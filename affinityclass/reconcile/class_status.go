package reconcile

import (
	"context"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/record"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	ctrlreconcile "sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// This file maintains the status and the finalizer of each AffinityClass.

// InUse delays the deletion of a class while a release, Tenant or Namespace refers to it.
//
// Unlike the server's admission check on deletion, it also covers races and the deletion of the CRD.
//
// Type: finalizer. On: AffinityClass. Set by: server.
//
//reference:table policy-keys
const InUse = "affinity.cozystack.io/in-use"

// The reasons of an AffinityClass's Ready condition.
const (
	NodesMatch   = "NodesMatch"
	NoNodes      = "NoNodes"
	ClassInvalid = "ClassInvalid"
)

// The reasons of an exclusive AffinityClass's Tainted condition.
const (
	NodesTainted  = "NodesTainted"
	TaintsMissing = "TaintsMissing"
)

// Referrers lists the releases, Tenants and Namespaces that refer to a class, with live reads.
type Referrers interface {
	Referrers(ctx context.Context, class string, limit int) (names []string, total int, err error)
}

// classReconciler maintains the finalizer and status of AffinityClasses.
type classReconciler struct {
	state    *state.State
	writer   client.Client
	usage    *Usage
	live     Referrers
	recorder record.EventRecorder
}

// classResyncInterval is how often a class is reconciled without an event, in case an event was
// dropped or a count was stale.
const classResyncInterval = 5 * time.Minute

// Reconcile updates the finalizer and status of one class.
func (c *classReconciler) Reconcile(ctx context.Context, req ctrlreconcile.Request) (ctrlreconcile.Result, error) {
	cached, found := state.Object[*v1alpha1.AffinityClass](c.state, state.AffinityClass, req.NamespacedName)
	if !found {
		return ctrlreconcile.Result{}, nil
	}
	class := cached.DeepCopy()

	releases, tenants := c.usage.Of(class.Name)
	namespaces := c.usage.Namespaces(class.Name)
	// syncFinalizer updates class in place, so updateStatus starts from the patched object.
	if err := c.syncFinalizer(ctx, class, releases+tenants+namespaces); err != nil {
		return ctrlreconcile.Result{}, client.IgnoreNotFound(err)
	}

	status := class.Status.DeepCopy()
	status.Releases = releases
	status.DeliveredReleases = new(c.usage.deliveredReleases(class.Name))
	status.Tenants = tenants
	status.Namespaces = namespaces
	err := c.updateStatus(ctx, class, status)
	return ctrlreconcile.Result{RequeueAfter: classResyncInterval}, client.IgnoreNotFound(err)
}

// syncFinalizer adds the finalizer to a class that is in use. It removes the finalizer only after a
// live read finds no referrer, because the cached count may be stale and a deletion is final.
func (c *classReconciler) syncFinalizer(ctx context.Context, class *v1alpha1.AffinityClass, referrers int32) error {
	patch := client.MergeFromWithOptions(class.DeepCopy(), client.MergeFromWithOptimisticLock{})
	hasFinalizer := controllerutil.ContainsFinalizer(class, InUse)

	if referrers > 0 {
		if hasFinalizer || class.DeletionTimestamp != nil { // a terminating object cannot get a finalizer
			return nil
		}
		controllerutil.AddFinalizer(class, InUse)
		return c.patchFinalizers(ctx, class, patch)
	}

	if !hasFinalizer {
		return nil
	}
	const maxNames = 1 // only the total is used
	_, liveReferrers, err := c.live.Referrers(ctx, class.Name, maxNames)
	if err != nil {
		return err
	}
	if liveReferrers > 0 {
		return nil // the cached count was stale
	}
	controllerutil.RemoveFinalizer(class, InUse)
	return c.patchFinalizers(ctx, class, patch)
}

func (c *classReconciler) patchFinalizers(ctx context.Context, class *v1alpha1.AffinityClass, patch client.Patch) error {
	if err := c.writer.Patch(ctx, class, patch); err != nil {
		return fmt.Errorf("patch the finalizers of AffinityClass %s: %w", class.Name, err)
	}
	return nil
}

// updateStatus adds the node counts and the conditions to status, and writes it if it changed. It records
// an Event if the Ready condition changed, or if the Tainted condition newly reports missing taints.
// It stores the new status in class.
func (c *classReconciler) updateStatus(ctx context.Context, class *v1alpha1.AffinityClass, status *v1alpha1.AffinityClassStatus) error {
	before := class.DeepCopy()

	nodes, ready := c.countNodes(class)
	class.Status = *status
	class.Status.Nodes = nodes
	class.Status.Selector = class.Spec.Text()
	readyChanged := meta.SetStatusCondition(&class.Status.Conditions, ready)

	taintedChanged := false
	tainted := taintedCondition(class)
	if tainted == nil {
		meta.RemoveStatusCondition(&class.Status.Conditions, v1alpha1.ClassTainted)
	} else {
		taintedChanged = meta.SetStatusCondition(&class.Status.Conditions, *tainted)
	}

	if equality.Semantic.DeepEqual(before.Status, class.Status) {
		return nil
	}
	if err := c.writer.Status().Patch(ctx, class, client.MergeFrom(before)); err != nil {
		return fmt.Errorf("patch the status of AffinityClass %s: %w", class.Name, err)
	}

	if readyChanged {
		c.recordEvent(class, ready)
	}
	if taintedChanged && nodes.Untainted > 0 {
		c.recordEvent(class, *tainted)
	}
	return nil
}

// taintedCondition returns the Tainted condition for the node counts in the class's status, or nil
// if the class is not exclusive.
func taintedCondition(class *v1alpha1.AffinityClass) *metav1.Condition {
	if class.Spec.Exclusive == nil {
		return nil
	}

	condition := &metav1.Condition{
		Type: v1alpha1.ClassTainted, ObservedGeneration: class.Generation,
		Status: metav1.ConditionTrue, Reason: NodesTainted, Message: "no node of the class lacks a taint that reserves it",
	}
	if nodes := class.Status.Nodes; nodes.Untainted > 0 {
		var taints []string
		for _, taint := range class.Spec.Exclusive.Taints {
			taints = append(taints, taint.String())
		}
		condition.Status = metav1.ConditionFalse
		condition.Reason = TaintsMissing
		condition.Message = fmt.Sprintf("%d of %d nodes lack a taint that reserves them, so other Pods may be scheduled there; "+
			"give them the taints %s; check the effect first with affinityctl impact -f FILE",
			nodes.Untainted, nodes.Matching, strings.Join(taints, " "))
	}
	return condition
}

func (c *classReconciler) recordEvent(class *v1alpha1.AffinityClass, condition metav1.Condition) {
	kind := corev1.EventTypeNormal
	if condition.Status != metav1.ConditionTrue {
		kind = corev1.EventTypeWarning
	}
	c.recorder.Event(class, kind, condition.Reason, condition.Message)
}

// countNodes returns the node counts and the Ready condition of a class.
func (c *classReconciler) countNodes(class *v1alpha1.AffinityClass) (v1alpha1.NodeCounts, metav1.Condition) {
	ready := func(status metav1.ConditionStatus, reason, message string) metav1.Condition {
		return metav1.Condition{Type: v1alpha1.ClassReady, ObservedGeneration: class.Generation, Status: status, Reason: reason, Message: message}
	}

	compiled, err := affinityclass.Compile(class)
	if err != nil {
		return v1alpha1.NodeCounts{}, ready(metav1.ConditionFalse, ClassInvalid, err.Error())
	}

	counts := compiled.CountNodes(state.Objects[*corev1.Node](c.state, state.Node))
	if counts.Matching == 0 {
		return counts, ready(metav1.ConditionFalse, NoNodes, "no node matches the class; check its spec against the node labels")
	}
	return counts, ready(metav1.ConditionTrue, NodesMatch, "at least one node matches the class")
}
