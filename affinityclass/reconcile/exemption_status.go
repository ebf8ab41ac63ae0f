package reconcile

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrlreconcile "sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// This file maintains the status of each AffinityExemption.

// The reasons of an AffinityExemption's Active condition.
const (
	InForce = "InForce"
	Expired = "Expired"
)

// exemptionReconciler maintains the status of AffinityExemptions.
type exemptionReconciler struct {
	state  *state.State
	writer client.Client
	now    func() time.Time
}

// Reconcile sets the Active condition of an exemption, and requeues it for when it expires.
func (e *exemptionReconciler) Reconcile(ctx context.Context, req ctrlreconcile.Request) (ctrlreconcile.Result, error) {
	before, found := state.Object[*v1alpha1.AffinityExemption](e.state, state.AffinityExemption, req.NamespacedName)
	if !found {
		return ctrlreconcile.Result{}, nil
	}

	exemption := before.DeepCopy()
	condition, untilExpiry := e.condition(exemption)
	changed := meta.SetStatusCondition(&exemption.Status.Conditions, condition)
	if changed {
		if err := e.writer.Status().Patch(ctx, exemption, client.MergeFrom(before)); err != nil {
			return ctrlreconcile.Result{}, client.IgnoreNotFound(fmt.Errorf("patch the status of AffinityExemption %s: %w", exemption.Name, err))
		}
	}
	return ctrlreconcile.Result{RequeueAfter: untilExpiry}, nil
}

// condition returns the Active condition and the time until it changes, or 0 if it never will.
func (e *exemptionReconciler) condition(exemption *v1alpha1.AffinityExemption) (metav1.Condition, time.Duration) {
	c := metav1.Condition{Type: v1alpha1.ExemptionActive, Status: metav1.ConditionTrue, Reason: InForce,
		Message: "matching Pods are exempt", ObservedGeneration: exemption.Generation}
	if exemption.Spec.Expires == nil {
		return c, 0
	}
	untilExpiry := exemption.Spec.Expires.Sub(e.now())
	if untilExpiry > 0 {
		return c, untilExpiry
	}

	c.Status = metav1.ConditionFalse
	c.Reason = Expired
	c.Message = "the exemption has expired and no longer applies"
	return c, 0
}
