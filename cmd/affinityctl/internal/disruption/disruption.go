// Package disruption predicts what losing a Pod costs: whether a controller replaces it, and whether its Job or
// workflow fails. surge.Holds does the same for PodDisruptionBudgets. Neither reads anything, so the commands and
// the stages of the scan can all use them.
package disruption

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Outcome is what a controller does about an evicted Pod. The zero value means that it replaces the Pod.
type Outcome struct {
	Unmanaged  bool   // it has no controller
	Unreplaced string // why a controller creates no replacement
	Fails      bool   // its Job or workflow fails
	Doubt      string // set if there may be no replacement
}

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
func (o *Owners) Predict(evicted []*corev1.Pod, replicas *Replicas) map[*corev1.Pod]Outcome {
	outcomes, jobs, active := map[*corev1.Pod]Outcome{}, map[Key][]*corev1.Pod{}, replicas.counts()
	for _, pod := range evicted {
		switch key, _ := ControllerKey(pod); {
		case key.GroupKind == jobKind:
			jobs[key] = append(jobs[key], pod)
		case pod.DeletionTimestamp != nil:
			outcomes[pod] = o.terminatingOutcome(key, pod, active)
		case key.Kind == "":
			outcomes[pod] = Outcome{Unmanaged: true}
		default:
			outcomes[pod] = operatorOutcome(key, pod)
		}
	}
	for key, pods := range jobs {
		for i, one := range o.JobOutcomes(key, pods) {
			outcomes[pods[i]] = one
		}
	}
	return outcomes
}

// terminatingOutcome decides whether the replacement of a terminating Pod is still to come. If it is,
// it is added to the active Pods, so that each missing replica counts once.
func (o *Owners) terminatingOutcome(key Key, pod *corev1.Pod, active map[Key]int) Outcome {
	gone := Outcome{Unreplaced: "it is terminating, and will not be recreated"}
	if key.Kind == "" || isWorkflowKind(key.GroupKind) {
		return gone
	}
	workload, err := o.decode(key)
	if deployment, ok := DeploymentOf(key); ok && (err != nil || workload.isControlledBy(deployment)) {
		// In a rollout, the replacement belongs to another ReplicaSet.
		if found, missing := o.decode(deployment); missing == nil || err != nil {
			key, workload, err = deployment, found, missing
		}
	}
	replaced := Outcome{Unreplaced: "it is terminating, and its workload already has all of its replicas"}
	switch {
	case err != nil && active[key] > 0 && key.GroupKind != statefulSetKind: // these controllers replace a Pod at once
		return replaced
	case err != nil:
		return Outcome{}
	case workload.Metadata.DeletionTimestamp != nil:
		return gone
	case key.GroupKind == statefulSetKind: // it reuses the name, so it waits until the Pod is gone
		if ordinal, ok := ordinalOf(pod); ok && (ordinal < workload.Spec.Ordinals.Start || ordinal >= workload.Spec.Ordinals.Start+workload.replicas()) {
			return gone
		}
	case active[key] >= workload.replicas():
		return replaced
	}
	active[key]++
	return Outcome{}
}

func (w *Owner) isControlledBy(key Key) bool {
	ref := metav1.GetControllerOfNoCopy(&w.Metadata)
	return ref != nil && ref.Kind == key.Kind && ref.Name == key.Name
}

func (w *Owner) replicas() int {
	if w.Spec.Replicas == nil {
		return 1
	}
	return *w.Spec.Replicas
}

// ordinalOf returns the number at the end of the name of a StatefulSet's Pod.
func ordinalOf(pod *corev1.Pod) (int, bool) {
	ordinal, err := strconv.Atoi(pod.Name[strings.LastIndex(pod.Name, "-")+1:])
	return ordinal, err == nil
}

// isWorkflowKind reports whether a controller runs each Pod once, and by default fails if it is evicted.
func isWorkflowKind(kind schema.GroupKind) bool {
	switch kind.String() {
	case "Workflow.argoproj.io", "TaskRun.tekton.dev", "SparkApplication.sparkoperator.k8s.io", "EphemeralRunner.actions.github.com", "Build.build.openshift.io":
		return true
	}
	return false
}

// argoAttempt matches the name of an Argo Workflows step that has a retry strategy, such as "wf.build(0)".
var argoAttempt = regexp.MustCompile(`\(\d+\)$`)

// operatorOutcome returns the outcome for a running Pod whose controller is not a Job. An operator's
// Pod that is never restarted may be a task that runs only once. KubeVirt uses such Pods for virtual
// machines, and does replace them.
func operatorOutcome(key Key, pod *corev1.Pod) Outcome {
	switch {
	case isWorkflowKind(key.GroupKind) && !argoAttempt.MatchString(pod.Annotations["workflows.argoproj.io/node-name"]):
		return Outcome{Fails: true, Unreplaced: fmt.Sprintf("%s does not recreate an evicted Pod, and fails unless it has retries; wait until the Pod has finished", key)}
	case isWorkflowKind(key.GroupKind), key.Group != "kubevirt.io" && pod.Spec.RestartPolicy == corev1.RestartPolicyNever:
		return Outcome{Doubt: doubtAbout(key)}
	}
	return Outcome{}
}

func doubtAbout(key Key) string { return fmt.Sprintf("whether %s replaces the Pod", key) }
