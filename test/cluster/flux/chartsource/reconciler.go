package main

import (
	"cmp"
	"context"
	"errors"

	helmv2 "github.com/fluxcd/helm-controller/api/v2"
	"github.com/fluxcd/pkg/apis/meta"
	sourcev1 "github.com/fluxcd/source-controller/api/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// reconciler writes the status by which helm-controller finds the archive of a chart.
type reconciler struct {
	client client.Client
	store  *artifactStore
}

func (r *reconciler) register(mgr ctrl.Manager) error {
	watch := func(kind client.Object) *builder.Builder {
		return ctrl.NewControllerManagedBy(mgr).For(kind).WithEventFilter(predicate.GenerationChangedPredicate{})
	}
	return errors.Join(
		watch(&sourcev1.HelmChart{}).Complete(reconcile.Func(r.publishHelmChart)),
		watch(&sourcev1.ExternalArtifact{}).Complete(reconcile.Func(r.publishExternalArtifact)),
		watch(&helmv2.HelmRelease{}).Complete(reconcile.Func(r.createExternalArtifact)),
	)
}

func (r *reconciler) publishHelmChart(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	var chart sourcev1.HelmChart
	if err := r.client.Get(ctx, request.NamespacedName, &chart); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	chart.Status.ObservedGeneration = chart.Generation
	chart.Status.Artifact, chart.Status.Conditions = r.publish(chart.Spec.Chart, chart.Generation)
	return ctrl.Result{}, r.client.Status().Update(ctx, &chart)
}

func (r *reconciler) publishExternalArtifact(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	var external sourcev1.ExternalArtifact
	if err := r.client.Get(ctx, request.NamespacedName, &external); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	external.Status.Artifact, external.Status.Conditions = r.publish(external.Name, external.Generation)
	return ctrl.Result{}, r.client.Status().Update(ctx, &external)
}

// publish packs a chart. If that fails, the artifact is nil and the Ready condition has the error.
func (r *reconciler) publish(chart string, generation int64) (*meta.Artifact, []metav1.Condition) {
	ready := metav1.Condition{
		Type: meta.ReadyCondition, Status: metav1.ConditionTrue, Reason: meta.SucceededReason,
		ObservedGeneration: generation, LastTransitionTime: metav1.Now(),
	}
	artifact, err := r.store.pack(chart)
	if err != nil {
		ready.Status, ready.Reason, ready.Message = metav1.ConditionFalse, meta.FailedReason, err.Error()
	}
	return artifact, []metav1.Condition{ready}
}

// createExternalArtifact creates the ExternalArtifact that a release names. In Cozystack, another controller does that.
func (r *reconciler) createExternalArtifact(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	var release helmv2.HelmRelease
	if err := r.client.Get(ctx, request.NamespacedName, &release); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	ref := release.Spec.ChartRef
	if ref == nil || ref.Kind != sourcev1.ExternalArtifactKind {
		return ctrl.Result{}, nil
	}

	external := &sourcev1.ExternalArtifact{
		ObjectMeta: metav1.ObjectMeta{Namespace: cmp.Or(ref.Namespace, release.Namespace), Name: ref.Name},
	}
	return ctrl.Result{}, client.IgnoreAlreadyExists(r.client.Create(ctx, external))
}
