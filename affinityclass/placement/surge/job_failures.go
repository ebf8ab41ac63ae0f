package surge

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
)

// This file predicts whether a Job survives the eviction of its Pods. The Job controller counts an
// evicted Pod as a failure, unless spec.podFailurePolicy says otherwise.
//
// The result for each Pod is a Loss, which is zero if the Job simply replaces the Pod. Its text fields
// double as flags: Unreplaced is set if no replacement will be created, and Doubt if that is unknown.
// Throughout the file, name is the Job's name as shown in those texts, such as "Job shop/import".

const (
	defaultBackoffLimit = 6

	exitTerminated = 143 // the exit code of a container that ends on SIGTERM
	exitKilled     = 137 // the exit code of a container that is killed after its grace period
)

// jobLosses returns the Loss of each of a Job's evicted Pods. job is nil if it was not read.
func jobLosses(name string, job *batchv1.Job, pods []*corev1.Pod) []Loss {
	if job == nil {
		return slices.Repeat([]Loss{{Doubt: doubtAbout(name)}}, len(pods))
	}

	// A podFailurePolicy can depend on the exit code, which cannot be predicted. Try both codes, and
	// report a doubt for each Pod on which the results disagree.
	losses := evictJobPods(name, job, pods, exitTerminated)
	ifKilled := evictJobPods(name, job, pods, exitKilled)
	for i := range losses {
		if losses[i].Fails != ifKilled[i].Fails {
			losses[i] = Loss{Doubt: doubtAbout(name) + ", which depends on its exit code"}
		}
	}
	return losses
}

// evictJobPods returns the Loss of each Pod if its containers end with the exit code. A Pod may be listed
// once for each time that it is evicted.
//
// For example, a Job has a backoffLimit of 2 and one failed Pod. It survives the eviction of one Pod. If two
// are evicted, the second exceeds the limit and the Job fails, so neither Pod is replaced.
//
// Source: syncJob of k8s.io/kubernetes/pkg/controller/job, v1.37.2.
func evictJobPods(name string, job *batchv1.Job, pods []*corev1.Pod, exitCode int32) []Loss {
	if isEnding(job) {
		return slices.Repeat([]Loss{{Unreplaced: fmt.Sprintf("%s has ended or is suspended", name)}}, len(pods))
	}

	failures := newJobFailures(name, job)
	losses := make([]Loss, len(pods))
	for i, pod := range pods {
		losses[i] = failures.evict(pod, exitCode)
	}

	// What happens to the whole Job also affects the Pods that it would have replaced. A Job without
	// spec.completions is a work queue, which creates no more Pods once one has succeeded.
	isFinishedWorkQueue := job.Spec.Completions == nil && job.Status.Succeeded > 0
	for i := range losses {
		wouldBeReplaced := losses[i].Unreplaced == ""
		// This Pod fails only its own index, but enough failed indexes fail the whole Job.
		countsTowardsMaxFailedIndexes := losses[i].Fails && job.Spec.MaxFailedIndexes != nil
		switch {
		case failures.jobLoss.Fails && (wouldBeReplaced || countsTowardsMaxFailedIndexes):
			losses[i] = failures.jobLoss
		case wouldBeReplaced && isFinishedWorkQueue:
			losses[i].Unreplaced = fmt.Sprintf("%s is a work queue, and creates no more Pods now that one has succeeded", name)
			losses[i].LosesWork = pods[i].DeletionTimestamp == nil // a terminating Pod ends without the eviction too
		}
	}
	return losses
}

// jobFailures counts the failures of a Job while its Pods are evicted one by one.
type jobFailures struct {
	name          string
	job           *batchv1.Job
	failedPods    int32
	failedIndexes int
	evictions     map[*corev1.Pod]int // how often each Pod was evicted so far
	jobLoss       Loss                // set once the whole Job fails
}

// newJobFailures starts from the failures in the Job's status.
func newJobFailures(name string, job *batchv1.Job) *jobFailures {
	f := &jobFailures{
		name:          name,
		job:           job,
		failedPods:    job.Status.Failed,
		failedIndexes: countIndexes(job.Status.FailedIndexes),
		evictions:     map[*corev1.Pod]int{},
	}
	if uncounted := job.Status.UncountedTerminatedPods; uncounted != nil {
		f.failedPods += int32(len(uncounted.Failed))
	}
	return f
}

// evict counts one eviction, and returns the Loss that concerns only this Pod or its index. If the eviction
// fails the whole Job, evict sets jobLoss.
func (f *jobFailures) evict(pod *corev1.Pod, exitCode int32) Loss {
	alreadyCounted := pod.DeletionTimestamp != nil && !waitsForFailure(f.job)
	if alreadyCounted {
		return Loss{Unreplaced: fmt.Sprintf("it is terminating, and %s has already counted it as failed", f.name)}
	}

	index := fmt.Sprintf("index %s of %s", pod.Annotations[batchv1.JobCompletionIndexAnnotation], f.name)
	indexFailures, _ := strconv.Atoi(pod.Annotations[batchv1.JobIndexFailureCountAnnotation]) // absent means none
	indexFailures += f.evictions[pod]
	f.evictions[pod]++

	// Apply the podFailurePolicy, or else the limit for the Pod's index.
	var loss Loss
	switch evictionAction(f.job, pod, exitCode) {
	case batchv1.PodFailurePolicyActionIgnore:
		return Loss{}
	case batchv1.PodFailurePolicyActionFailJob:
		f.jobLoss = failureOf(f.name, "a FailJob rule of its podFailurePolicy matches an evicted Pod")
	case batchv1.PodFailurePolicyActionFailIndex:
		loss = failureOf(index, "a FailIndex rule of its podFailurePolicy matches an evicted Pod")
	default:
		if limit := f.job.Spec.BackoffLimitPerIndex; limit != nil && indexFailures >= int(*limit) {
			loss = failureOf(index, fmt.Sprintf("the eviction exceeds its backoffLimitPerIndex of %d", *limit))
		}
	}

	// Apply the limits for the whole Job.
	f.failedPods++
	if loss.Fails {
		f.failedIndexes++
	}
	if limit := f.job.Spec.MaxFailedIndexes; limit != nil && f.failedIndexes > int(*limit) {
		f.jobLoss = failureOf(f.name, fmt.Sprintf("the eviction exceeds its maxFailedIndexes of %d", *limit))
	}
	if limit := backoffLimit(f.job); f.failedPods > limit {
		f.jobLoss = failureOf(f.name, fmt.Sprintf("evicted Pods count as failed and would exceed its backoffLimit of %d", limit))
	}
	return loss
}

// failureOf returns the Loss of a Pod whose eviction fails a Job or one of its indexes.
func failureOf(subject, cause string) Loss {
	return Loss{Fails: true, Unreplaced: fmt.Sprintf("%s would fail, because %s; wait until the Pod has finished", subject, cause)}
}

// countIndexes returns the number of indexes in a list such as "1,3-5", which may be nil.
func countIndexes(list *string) (count int) {
	if list == nil || *list == "" {
		return 0
	}
	for interval := range strings.SplitSeq(*list, ",") {
		from, to, _ := strings.Cut(interval, "-")
		first, _ := strconv.Atoi(from) // the API server validates the list
		last, _ := strconv.Atoi(cmp.Or(to, from))
		count += last - first + 1
	}
	return count
}

// isEnding reports whether a Job creates no more Pods, whatever happens to those that it has.
func isEnding(job *batchv1.Job) bool {
	suspended := job.Spec.Suspend != nil && *job.Spec.Suspend
	if job.DeletionTimestamp != nil || suspended {
		return true
	}

	final := []batchv1.JobConditionType{batchv1.JobComplete, batchv1.JobFailed, batchv1.JobFailureTarget, batchv1.JobSuccessCriteriaMet}
	return slices.ContainsFunc(job.Status.Conditions, func(c batchv1.JobCondition) bool {
		return c.Status == corev1.ConditionTrue && slices.Contains(final, c.Type)
	})
}

// waitsForFailure reports whether a Job counts and replaces a terminating Pod only after it has ended.
// Source: onlyReplaceFailedPods of k8s.io/kubernetes/pkg/controller/job, v1.37.2.
func waitsForFailure(job *batchv1.Job) bool {
	if policy := job.Spec.PodReplacementPolicy; policy != nil {
		return *policy == batchv1.Failed
	}
	return job.Spec.PodFailurePolicy != nil
}

// backoffLimit returns spec.backoffLimit, or its default.
// Source: SetDefaults_Job of k8s.io/kubernetes/pkg/apis/batch/v1, v1.37.2.
func backoffLimit(job *batchv1.Job) int32 {
	switch {
	case job.Spec.BackoffLimit != nil:
		return *job.Spec.BackoffLimit
	case job.Spec.BackoffLimitPerIndex != nil:
		return math.MaxInt32
	}
	return defaultBackoffLimit
}

// evictionAction returns the action of the first rule of the Job's podFailurePolicy that matches an
// evicted Pod, or Count if none does.
// Source: matchPodFailurePolicy of k8s.io/kubernetes/pkg/controller/job, v1.37.2.
func evictionAction(job *batchv1.Job, pod *corev1.Pod, exitCode int32) batchv1.PodFailurePolicyAction {
	if job.Spec.PodFailurePolicy == nil {
		return batchv1.PodFailurePolicyActionCount
	}

	disrupted := func(c batchv1.PodFailurePolicyOnPodConditionsPattern) bool {
		return c.Type == corev1.DisruptionTarget && (c.Status == "" || c.Status == corev1.ConditionTrue)
	}
	for _, rule := range job.Spec.PodFailurePolicy.Rules {
		if slices.ContainsFunc(rule.OnPodConditions, disrupted) || matchesExitCode(rule.OnExitCodes, pod, exitCode) {
			return rule.Action
		}
	}
	return batchv1.PodFailurePolicyActionCount
}

// matchesExitCode reports whether a rule, which may be nil, matches a Pod whose running containers end with
// the exit code.
// Source: matchOnExitCodes of k8s.io/kubernetes/pkg/controller/job, v1.37.2.
func matchesExitCode(rule *batchv1.PodFailurePolicyOnExitCodesRequirement, pod *corev1.Pod, exitCode int32) bool {
	if rule == nil {
		return false
	}

	// An init container that is not a sidecar has already finished, so the eviction does not affect it.
	if rule.ContainerName != nil {
		hasFinished := func(c corev1.Container) bool { return c.Name == *rule.ContainerName && c.RestartPolicy == nil }
		if slices.ContainsFunc(pod.Spec.InitContainers, hasFinished) {
			return false
		}
	}

	listed := slices.Contains(rule.Values, exitCode)
	if rule.Operator == batchv1.PodFailurePolicyOnExitCodesOpIn {
		return listed
	}
	return !listed
}
