package outage

import (
	"context"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// This file has what the retries need to know about each kind of workload.

type workload struct {
	client.ObjectKey
	kind string
}

func (w workload) logValues() []any {
	return []any{"kind", w.kind, "namespace", w.Namespace, "name", w.Name}
}

// workloadKind is a kind that is retried.
type workloadKind struct {
	version   schema.GroupVersion
	newObject func() client.Object
}

// workloadKinds lacks Job, because its controller backs off for at most a minute.
var workloadKinds = map[string]workloadKind{
	"DaemonSet":             {appsv1.SchemeGroupVersion, func() client.Object { return &appsv1.DaemonSet{} }},
	"ReplicaSet":            {appsv1.SchemeGroupVersion, func() client.Object { return &appsv1.ReplicaSet{} }},
	"ReplicationController": {corev1.SchemeGroupVersion, func() client.Object { return &corev1.ReplicationController{} }},
	"StatefulSet":           {appsv1.SchemeGroupVersion, func() client.Object { return &appsv1.StatefulSet{} }},
}

func readWorkload(ctx context.Context, c client.Reader, w workload) (client.Object, error) {
	object := workloadKinds[w.kind].newObject()
	if err := c.Get(ctx, w.ObjectKey, object); err != nil {
		return nil, fmt.Errorf("read it: %w", err)
	}
	return object, nil
}

// endBackoff makes the controller of a workload sync it now, which also restores the cleared field. An annotation would
// make some operators replace the object. The chart's templates/policy/workload-retry.yaml lets the server change
// nothing else.
func endBackoff(ctx context.Context, c client.Client, object client.Object) error {
	patch := []byte(`{"status":{"observedGeneration":null}}`)
	if err := c.Status().Patch(ctx, object, client.RawPatch(types.MergePatchType, patch)); err != nil {
		return fmt.Errorf("patch its status: %w", err)
	}
	return nil
}

// mayLackPods reports whether the status of a workload suggests that its controller has a Pod to create.
func mayLackPods(object client.Object) bool {
	switch w := object.(type) {
	case *appsv1.ReplicaSet:
		return w.Status.Replicas < ptr.Deref(w.Spec.Replicas, 1)
	case *corev1.ReplicationController:
		return w.Status.Replicas < ptr.Deref(w.Spec.Replicas, 1)
	case *appsv1.StatefulSet:
		// Its status can count a Pod that the controller has failed to create, but never as ready.
		return w.Status.ReadyReplicas < ptr.Deref(w.Spec.Replicas, 1)
	case *appsv1.DaemonSet:
		scheduled := w.Status.UpdatedNumberScheduled // with maxSurge, a node keeps its old Pod until it has a new one
		if w.Spec.UpdateStrategy.Type == appsv1.OnDeleteDaemonSetStrategyType {
			scheduled = w.Status.CurrentNumberScheduled
		}
		return scheduled < w.Status.DesiredNumberScheduled
	}
	return false
}
