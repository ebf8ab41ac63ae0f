// Package disruption finds the controllers of the Pods that a drain evicts, and which terminating Pods are still
// to be replaced. surge.Losses has the rules for what the loss of a Pod costs.
package disruption

import (
	"strconv"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	kjson "sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
)

// Replicas counts the active Pods of each controller: those that are neither finished nor terminating.
// The zero value is ready to use.
type Replicas struct {
	controllers map[types.NamespacedName]Key // by Pod
}

// Observe records an object if it is a Pod. A later version of a Pod replaces an earlier one.
func (r *Replicas) Observe(object client.Object) {
	pod, ok := object.(*corev1.Pod)
	if !ok {
		return
	}
	if r.controllers == nil {
		r.controllers = map[types.NamespacedName]Key{}
	}
	name := client.ObjectKeyFromObject(pod)
	delete(r.controllers, name)
	finished := pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
	if key, ok := ControllerKey(pod); ok && !finished && pod.DeletionTimestamp == nil {
		r.controllers[name] = key
	}
}

// counts returns the number of active Pods by controller. A ReplicaSet's Pods also count for its
// Deployment.
func (r *Replicas) counts() map[Key]int {
	counts := map[Key]int{}
	for _, key := range r.controllers {
		counts[key]++
		if deployment, ok := DeploymentOf(key); ok {
			counts[deployment]++
		}
	}
	return counts
}

// DeploymentOf returns the Deployment that would give a ReplicaSet its name. It need not exist.
func DeploymentOf(key Key) (Key, bool) {
	at := strings.LastIndex(key.Name, "-")
	if key.GroupKind != replicaSetKind || at < 0 {
		return Key{}, false
	}
	key.GroupKind, key.Name = deploymentKind, key.Name[:at]
	return key, true
}

// Predict returns the outcome of evicting all of the Pods.
func (o *Owners) Predict(evicted []*corev1.Pod, replicas *Replicas) map[*corev1.Pod]surge.Loss {
	outcomes, jobs, active := map[*corev1.Pod]surge.Loss{}, map[Key][]*corev1.Pod{}, replicas.counts()
	for _, pod := range evicted {
		switch key, _ := ControllerKey(pod); {
		case key.GroupKind == jobKind:
			jobs[key] = append(jobs[key], pod)
		case pod.DeletionTimestamp != nil:
			outcomes[pod] = o.terminatingOutcome(key, pod, active)
		default:
			outcomes[pod] = lossOf(pod)
		}
	}
	for key, pods := range jobs {
		for i, one := range o.JobOutcomes(key, pods) {
			outcomes[pods[i]] = one
		}
	}
	return outcomes
}

func lossOf(pod *corev1.Pod) surge.Loss { return surge.Losses([]*corev1.Pod{pod}, nil)[0] }

// JobOutcomes returns the outcome for each of a Job's evicted Pods.
func (o *Owners) JobOutcomes(key Key, pods []*corev1.Pod) []surge.Loss {
	var job batchv1.Job
	if _, err := o.decode(key); err != nil || kjson.UnmarshalCaseSensitivePreserveInts(o.Objects[key].JSON, &job) != nil {
		return surge.Losses(pods, nil)
	}
	return surge.Losses(pods, &job)
}

// terminatingOutcome decides whether the replacement of a terminating Pod is still to come. If it is,
// it is added to the active Pods, so that each missing replica counts once.
func (o *Owners) terminatingOutcome(key Key, pod *corev1.Pod, active map[Key]int) surge.Loss {
	gone := surge.Loss{Unreplaced: "it is terminating, and will not be recreated"}
	if loss := lossOf(pod); loss.Unmanaged || loss.Task {
		return gone
	}
	workload, err := o.decode(key)
	if deployment, ok := DeploymentOf(key); ok && (err != nil || workload.isControlledBy(deployment)) {
		// In a rollout, the replacement belongs to another ReplicaSet.
		if found, missing := o.decode(deployment); missing == nil || err != nil {
			key, workload, err = deployment, found, missing
		}
	}
	replaced := surge.Loss{Unreplaced: "it is terminating, and its workload already has all of its replicas"}
	switch {
	case err != nil && active[key] > 0 && key.GroupKind != statefulSetKind: // these controllers replace a Pod at once
		return replaced
	case err != nil:
		return surge.Loss{}
	case workload.Metadata.DeletionTimestamp != nil:
		return gone
	case key.GroupKind == statefulSetKind: // it reuses the name, so it waits until the Pod is gone
		if ordinal, ok := ordinalOf(pod); ok && (ordinal < workload.Spec.Ordinals.Start || ordinal >= workload.Spec.Ordinals.Start+workload.Replicas()) {
			return gone
		}
	case active[key] >= workload.Replicas():
		return replaced
	}
	active[key]++
	return surge.Loss{}
}

func (w *Owner) isControlledBy(key Key) bool {
	ref := metav1.GetControllerOfNoCopy(&w.Metadata)
	return ref != nil && ref.Kind == key.Kind && ref.Name == key.Name
}

// ordinalOf returns the number at the end of the name of a StatefulSet's Pod.
func ordinalOf(pod *corev1.Pod) (int, bool) {
	ordinal, err := strconv.Atoi(pod.Name[strings.LastIndex(pod.Name, "-")+1:])
	return ordinal, err == nil
}
