package surge

import (
	"fmt"
	"regexp"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Loss is what it costs to lose a Pod. The zero value means that its controller replaces it.
type Loss struct {
	Unmanaged  bool   // it has no controller
	Task       bool   // it belongs to a Job or workflow, so its work so far is lost
	Unreplaced string // why its controller creates no replacement
	Fails      bool   // its Job or workflow fails
	LosesWork  bool   // its Job goes on without it, and no other Pod repeats its work
	Doubt      string // set if there may be no replacement
}

// Losses returns the Loss of each Pod if all of them are evicted. The Pods must have the same controller. job is
// that controller if it is a Job that was read, and nil otherwise.
func Losses(pods []*corev1.Pod, job *batchv1.Job) (losses []Loss) {
	if len(pods) == 0 {
		return nil
	}
	ref := metav1.GetControllerOfNoCopy(pods[0])
	if ref == nil {
		return slices.Repeat([]Loss{{Unmanaged: true}}, len(pods))
	}

	kind := schema.FromAPIVersionAndKind(ref.APIVersion, ref.Kind).GroupKind()
	name := ref.Kind + " " + pods[0].Namespace + "/" + ref.Name
	isJob := kind == schema.GroupKind{Group: batchv1.GroupName, Kind: "Job"}

	if isJob {
		losses = jobLosses(name, job, pods)
	} else {
		for _, pod := range pods {
			losses = append(losses, operatorLoss(kind, name, pod))
		}
	}

	for i := range losses {
		losses[i].Task = isJob || isWorkflowKind(kind)
	}
	return losses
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

// operatorLoss returns the Loss of a running Pod whose controller is not a Job. kind and name are those of the controller.
func operatorLoss(kind schema.GroupKind, name string, pod *corev1.Pod) Loss {
	if isWorkflowKind(kind) {
		// Only an Argo Workflows Pod has this annotation. The other kinds are assumed to have no retries.
		hasRetries := argoAttempt.MatchString(pod.Annotations["workflows.argoproj.io/node-name"])
		if hasRetries {
			return Loss{Doubt: doubtAbout(name)}
		}
		return Loss{Fails: true, Unreplaced: fmt.Sprintf("%s does not recreate an evicted Pod, and fails unless it has retries; wait until the Pod has finished", name)}
	}

	// An operator's Pod that is never restarted may be a task that runs only once. KubeVirt uses such Pods
	// for virtual machines, and does replace them.
	if pod.Spec.RestartPolicy == corev1.RestartPolicyNever && kind.Group != "kubevirt.io" {
		return Loss{Doubt: doubtAbout(name)}
	}
	return Loss{}
}

func doubtAbout(name string) string { return fmt.Sprintf("whether %s replaces the Pod", name) }
