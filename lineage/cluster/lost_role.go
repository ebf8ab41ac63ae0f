package cluster

import (
	"context"
	"errors"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// This file tells a kind that was never granted from a role that was lost. See Options.MayReadWorkloads.

// errLostRole wraps no Forbidden error, so it counts as a temporary failure.
var errLostRole = errors.New("RBAC forbids reading the built-in workloads, so the role for owners or its binding is missing")

var workloadKinds = []schema.GroupKind{
	{Group: corev1.GroupName, Kind: "ReplicationController"},
	{Group: appsv1.GroupName, Kind: "DaemonSet"},
	{Group: appsv1.GroupName, Kind: "Deployment"},
	{Group: appsv1.GroupName, Kind: "ReplicaSet"},
	{Group: appsv1.GroupName, Kind: "StatefulSet"},
	{Group: batchv1.GroupName, Kind: "CronJob"},
	{Group: batchv1.GroupName, Kind: "Job"},
}

// checkRole returns nil if the Reader still has its role, although it may not read this kind. An operator's kind is
// forbidden in both cases, so a read of a ReplicaSet decides. That ReplicaSet need not exist.
func (r *Reader) checkRole(ctx context.Context, forbidden schema.GroupKind) error {
	if slices.Contains(workloadKinds, forbidden) {
		return errLostRole
	}

	_, err := r.roleChecks.Do(ctx, struct{}{}, Now(), func(ctx context.Context) (struct{}, error) {
		replicaSets := r.metadata.Resource(appsv1.SchemeGroupVersion.WithResource("replicasets"))
		_, err := replicaSets.Namespace(metav1.NamespaceDefault).Get(ctx, "permission-check", metav1.GetOptions{})
		return struct{}{}, err
	})
	switch {
	case apierrors.IsForbidden(err):
		return errLostRole
	case apierrors.IsNotFound(err):
		return nil
	}
	return err
}
