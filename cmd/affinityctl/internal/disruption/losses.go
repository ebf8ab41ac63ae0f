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
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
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

// DeploymentOf derives the Deployment from a ReplicaSet's name, for example web from web-5d8f7c. The
// Deployment need not exist.
func DeploymentOf(key Key) (Key, bool) {
	at := strings.LastIndex(key.Name, "-")
	if key.GroupKind != inventory.ReplicaSet || at < 0 {
		return Key{}, false
	}
	key.GroupKind, key.Name = inventory.Deployment, key.Name[:at]
	return key, true
}

// Predict returns the outcome of evicting all of the Pods. The zero Loss means that the Pod's controller creates a
// replacement. replicas must have observed the Pods of those controllers.
func (o *Owners) Predict(evicted []*corev1.Pod, replicas *Replicas) map[*corev1.Pod]surge.Loss {
	outcomes := map[*corev1.Pod]surge.Loss{}
	podsOfJob := map[Key][]*corev1.Pod{}
	active := replicas.counts()
	for _, pod := range evicted {
		key, _ := ControllerKey(pod) // the zero Key if the Pod has no controller
		switch {
		case key.IsJob():
			podsOfJob[key] = append(podsOfJob[key], pod)
		case pod.DeletionTimestamp != nil:
			outcomes[pod] = o.terminatingOutcome(key, pod, active)
		default:
			outcomes[pod] = lossOf(pod)
		}
	}

	// A Job's Pods are evaluated together, because their failures add up.
	for key, pods := range podsOfJob {
		for i, loss := range o.JobOutcomes(key, pods) {
			outcomes[pods[i]] = loss
		}
	}
	return outcomes
}

// lossOf returns the cost of losing one Pod, without reading its controller.
func lossOf(pod *corev1.Pod) surge.Loss { return surge.Losses([]*corev1.Pod{pod}, nil)[0] }

// JobOutcomes returns the outcome for each of a Job's evicted Pods. If the Job cannot be read, surge.Losses
// gets a nil Job, and sets a Doubt in each outcome.
func (o *Owners) JobOutcomes(key Key, pods []*corev1.Pod) []surge.Loss {
	if _, err := o.decode(key); err != nil {
		return surge.Losses(pods, nil)
	}

	var job batchv1.Job
	if err := kjson.UnmarshalCaseSensitivePreserveInts(o.Objects[key].JSON, &job); err != nil {
		return surge.Losses(pods, nil)
	}
	return surge.Losses(pods, &job)
}

// terminatingOutcome decides whether a terminating Pod still has to be replaced. If so, it returns the zero Loss,
// and counts the replacement in active, so that two terminating Pods do not claim the same missing replica.
// Otherwise the Loss says why no replacement will come.
//
// A ReplicaSet replaces a terminating Pod at once. A StatefulSet reuses the Pod's name, so it waits until the Pod
// is gone.
//
// Source: manageReplicas in replicaset and processReplica in statefulset, both of k8s.io/kubernetes/pkg/controller,
// v1.37.2.
func (o *Owners) terminatingOutcome(controller Key, pod *corev1.Pod, active map[Key]int) surge.Loss {
	notRecreated := surge.Loss{Unreplaced: "it is terminating, and will not be recreated"}
	alreadyReplaced := surge.Loss{Unreplaced: "it is terminating, and its workload already has all of its replicas"}

	// Unmanaged means that the Pod has no controller, and Task that it belongs to a Job or a workflow.
	if loss := lossOf(pod); loss.Unmanaged || loss.Task {
		return notRecreated
	}

	key, workload, err := o.findReplicaOwner(controller)
	isStatefulSet := key.GroupKind == inventory.StatefulSet
	if err != nil {
		// The desired number of replicas is unknown. If the workload has an active Pod, assume that it is the
		// replacement. A StatefulSet cannot have created one while the old Pod exists.
		if active[key] > 0 && !isStatefulSet {
			return alreadyReplaced
		}
		return surge.Loss{}
	}

	switch {
	case workload.Metadata.DeletionTimestamp != nil:
		return notRecreated
	case isStatefulSet && workload.isScaledAway(pod):
		return notRecreated
	case !isStatefulSet && active[key] >= workload.Replicas():
		return alreadyReplaced
	}

	active[key]++
	return surge.Loss{}
}

// findReplicaOwner returns the workload that sets the number of replicas for a Pod's controller, and its key.
// For a ReplicaSet that is its Deployment, because in a rollout the replacement belongs to another
// ReplicaSet. The key is valid even if the workload could not be read.
func (o *Owners) findReplicaOwner(key Key) (Key, *Owner, error) {
	controller, err := o.decode(key)
	deploymentKey, mayHaveDeployment := DeploymentOf(key)
	if !mayHaveDeployment {
		return key, controller, err
	}

	replicaSetWasRead := err == nil
	if replicaSetWasRead && !controller.isControlledBy(deploymentKey) {
		return key, controller, nil
	}

	deployment, err := o.decode(deploymentKey)
	// If the Deployment cannot be read, use the ReplicaSet's own number of replicas.
	if err != nil && replicaSetWasRead {
		return key, controller, nil
	}
	return deploymentKey, deployment, err
}

func (w *Owner) isControlledBy(key Key) bool {
	ref := metav1.GetControllerOfNoCopy(&w.Metadata)
	return ref != nil && ref.Kind == key.Kind && ref.Name == key.Name
}

// isScaledAway reports whether the ordinal at the end of a Pod's name is outside the StatefulSet's range.
func (w *Owner) isScaledAway(pod *corev1.Pod) bool {
	ordinal, err := strconv.Atoi(pod.Name[strings.LastIndex(pod.Name, "-")+1:])
	if err != nil {
		return false
	}
	first := w.Spec.Ordinals.Start
	return ordinal < first || ordinal >= first+w.Replicas()
}
