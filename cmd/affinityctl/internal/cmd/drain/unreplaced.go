package drain

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// This file decides whether the controller of an evicted Pod creates a replacement.

// Unreplaced is a Pod that a drain evicts and that needs no place on another node.
type Unreplaced struct {
	Pod   string `json:"pod"` // namespace/name
	Node  string `json:"node"`
	Fails bool   `json:"fails"` // the eviction makes its Job or workflow fail
	Why   string `json:"why"`
	// EmptyDir is true if the Pod has an emptyDir volume, whose data the eviction deletes.
	EmptyDir bool `json:"emptyDir,omitempty"`
}

// outcome is what a controller does about an evicted Pod. The zero value means that it replaces the Pod.
type outcome struct {
	unreplaced string // why there is no replacement
	fails      bool   // see Unreplaced.Fails
	doubt      string // set if there may be no replacement
}

func newUnreplaced(pod *corev1.Pod, o outcome) Unreplaced {
	return Unreplaced{
		Pod: client.ObjectKeyFromObject(pod).String(), Node: pod.Spec.NodeName, Fails: o.fails, Why: o.unreplaced,
		EmptyDir: slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.EmptyDir != nil }),
	}
}

// Replicas counts the active Pods of each controller: those that are neither finished nor terminating.
// The zero value is ready to use.
type Replicas struct {
	controllers map[types.NamespacedName]ownerKey // by Pod
}

// Observe records an object if it is a Pod. A later version of a Pod replaces an earlier one.
func (r *Replicas) Observe(object client.Object) {
	pod, ok := object.(*corev1.Pod)
	if !ok {
		return
	}
	if r.controllers == nil {
		r.controllers = map[types.NamespacedName]ownerKey{}
	}
	name := client.ObjectKeyFromObject(pod)
	delete(r.controllers, name)
	finished := pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
	if key, ok := controllerKey(pod); ok && !finished && pod.DeletionTimestamp == nil {
		r.controllers[name] = key
	}
}

// counts returns the number of active Pods by controller. A ReplicaSet's Pods also count for its
// Deployment.
func (r *Replicas) counts() map[ownerKey]int {
	counts := map[ownerKey]int{}
	for _, key := range r.controllers {
		counts[key]++
		if deployment, ok := deploymentOf(key); ok {
			counts[deployment]++
		}
	}
	return counts
}

// deploymentOf returns the Deployment that would give a ReplicaSet its name. It need not exist.
func deploymentOf(key ownerKey) (ownerKey, bool) {
	at := strings.LastIndex(key.Name, "-")
	if key.GroupKind != replicaSetKind || at < 0 {
		return ownerKey{}, false
	}
	key.GroupKind, key.Name = deploymentKind, key.Name[:at]
	return key, true
}

// predictOutcomes returns the outcome of evicting all of the Pods.
func (o *ownerSet) predictOutcomes(evicted []*corev1.Pod, replicas *Replicas) map[*corev1.Pod]outcome {
	outcomes, jobs, active := map[*corev1.Pod]outcome{}, map[ownerKey][]*corev1.Pod{}, replicas.counts()
	for _, pod := range evicted {
		switch key, _ := controllerKey(pod); {
		case key.GroupKind == jobKind:
			jobs[key] = append(jobs[key], pod)
		case pod.DeletionTimestamp != nil:
			outcomes[pod] = o.terminatingOutcome(key, pod, active)
		default:
			outcomes[pod] = operatorOutcome(key, pod)
		}
	}
	for key, pods := range jobs {
		for i, one := range o.jobOutcomes(key, pods) {
			outcomes[pods[i]] = one
		}
	}
	return outcomes
}

// terminatingOutcome decides whether the replacement of a terminating Pod is still to come. If it is,
// it is added to the active Pods, so that each missing replica counts once.
func (o *ownerSet) terminatingOutcome(key ownerKey, pod *corev1.Pod, active map[ownerKey]int) outcome {
	gone := outcome{unreplaced: "it is terminating, and will not be recreated"}
	if key.Kind == "" || isWorkflowKind(key.GroupKind) {
		return gone
	}
	workload, err := o.decode(key)
	if deployment, ok := deploymentOf(key); ok && (err != nil || workload.isControlledBy(deployment)) {
		// In a rollout, the replacement belongs to another ReplicaSet.
		if found, missing := o.decode(deployment); missing == nil || err != nil {
			key, workload, err = deployment, found, missing
		}
	}
	replaced := outcome{unreplaced: "it is terminating, and its workload already has all of its replicas"}
	switch {
	case err != nil && active[key] > 0 && key.GroupKind != statefulSetKind: // these controllers replace a Pod at once
		return replaced
	case err != nil:
		return outcome{}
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
	return outcome{}
}

func (w *owner) isControlledBy(key ownerKey) bool {
	ref := metav1.GetControllerOfNoCopy(&w.Metadata)
	return ref != nil && ref.Kind == key.Kind && ref.Name == key.Name
}

func (w *owner) replicas() int {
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
func operatorOutcome(key ownerKey, pod *corev1.Pod) outcome {
	switch {
	case isWorkflowKind(key.GroupKind) && !argoAttempt.MatchString(pod.Annotations["workflows.argoproj.io/node-name"]):
		return outcome{fails: true, unreplaced: fmt.Sprintf("%s does not recreate an evicted Pod, and fails unless it has retries; wait until the Pod has finished", key)}
	case isWorkflowKind(key.GroupKind), key.Kind != "" && key.Group != "kubevirt.io" && pod.Spec.RestartPolicy == corev1.RestartPolicyNever:
		return outcome{doubt: doubtAbout(key)}
	}
	return outcome{}
}

func doubtAbout(key ownerKey) string { return fmt.Sprintf("whether %s replaces the Pod", key) }
