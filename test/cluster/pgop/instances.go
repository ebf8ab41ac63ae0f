package main

import (
	"context"
	"fmt"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// act takes the next possible step and returns the phase of the database. Changes to the Pods and
// the Job trigger another reconciliation.
func (r *reconciler) act(ctx context.Context, db *database, pods map[string]*corev1.Pod) (string, error) {
	if len(pods) == 0 {
		if done, err := r.initialise(ctx, db); !done {
			return phaseFirst, err
		}
	}
	if err := r.discard(ctx, db, pods); err != nil {
		return phaseReplicas, err
	}
	first := pods[db.instanceName(1)]
	if first == nil {
		return phaseFirst, r.create(ctx, db.newPod(1))
	}
	if len(pods) == 1 && !isReady(first) {
		return phaseFirst, nil
	}
	missing := false
	for number := 2; number <= db.Spec.Instances; number++ {
		if pods[db.instanceName(number)] != nil {
			continue
		}
		missing = true
		if err := r.create(ctx, db.newPod(number)); err != nil {
			return phaseReplicas, err
		}
	}
	if missing || countReady(pods) < db.Spec.Instances {
		return phaseReplicas, nil
	}
	return r.replaceOne(ctx, db, pods)
}

// initialise creates the initdb Job if it is missing and reports whether it has completed.
func (r *reconciler) initialise(ctx context.Context, db *database) (bool, error) {
	wanted, job := db.newJob(), &batchv1.Job{}
	err := r.reader.Get(ctx, client.ObjectKeyFromObject(wanted), job)
	switch {
	case apierrors.IsNotFound(err):
		return false, r.create(ctx, wanted)
	case err != nil:
		return false, fmt.Errorf("read Job %s: %w", client.ObjectKeyFromObject(wanted), err)
	case job.Status.Succeeded > 0:
		return true, nil
	case !sameSpec(job, wanted) && job.DeletionTimestamp.IsZero():
		return false, r.remove(ctx, job)
	}
	return false, nil
}

// discard deletes terminated Pods and Pods beyond the desired number of instances.
func (r *reconciler) discard(ctx context.Context, db *database, pods map[string]*corev1.Pod) error {
	wanted := map[string]bool{}
	for number := 1; number <= db.Spec.Instances; number++ {
		wanted[db.instanceName(number)] = true
	}
	for name, pod := range pods {
		ended := pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded
		if (ended || !wanted[name]) && pod.DeletionTimestamp.IsZero() {
			if err := r.remove(ctx, pod); err != nil {
				return err
			}
		}
	}
	return nil
}

// replaceOne deletes the last Pod whose spec is out of date. It is called only when all Pods are
// ready, so at most one is unavailable at a time.
func (r *reconciler) replaceOne(ctx context.Context, db *database, pods map[string]*corev1.Pod) (string, error) {
	for number := db.Spec.Instances; number > 0; number-- {
		pod := pods[db.instanceName(number)]
		if pod != nil && !sameSpec(pod, db.newPod(number)) {
			return phaseReplace, r.remove(ctx, pod)
		}
	}
	return phaseHealthy, nil
}

// ownedPods returns the instance Pods by name. It excludes the Job's Pods, which the Job owns.
func (r *reconciler) ownedPods(ctx context.Context, db *database) (map[string]*corev1.Pod, error) {
	list := &corev1.PodList{}
	if err := r.reader.List(ctx, list, client.InNamespace(db.Namespace), client.MatchingLabels{labelCluster: db.Name}); err != nil {
		return nil, fmt.Errorf("list the Pods of Cluster %s/%s: %w", db.Namespace, db.Name, err)
	}
	pods := map[string]*corev1.Pod{}
	for i := range list.Items {
		if metav1.IsControlledBy(&list.Items[i], db) {
			pods[list.Items[i].Name] = &list.Items[i]
		}
	}
	return pods, nil
}

func countReady(pods map[string]*corev1.Pod) int {
	count := 0
	for _, pod := range pods {
		if isReady(pod) {
			count++
		}
	}
	return count
}

func isReady(pod *corev1.Pod) bool {
	for _, condition := range pod.Status.Conditions {
		if condition.Type == corev1.PodReady && pod.DeletionTimestamp.IsZero() {
			return condition.Status == corev1.ConditionTrue
		}
	}
	return false
}
