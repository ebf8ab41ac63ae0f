package drain

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	kjson "sigs.k8s.io/json"
)

// This file predicts whether a Job survives the eviction of its Pods. The Job controller counts an
// evicted Pod as a failure, unless spec.podFailurePolicy says otherwise.

const (
	defaultBackoffLimit = 6
	// The exit codes of a container that ends on SIGTERM, and of one that is killed after its grace period.
	exitTerminated, exitKilled = 143, 137
)

// jobOutcomes returns the outcome for each of a Job's evicted Pods.
func (o *ownerSet) jobOutcomes(key ownerKey, pods []*corev1.Pod) []outcome {
	var job batchv1.Job
	if _, err := o.decode(key); err != nil || kjson.UnmarshalCaseSensitivePreserveInts(o.objects[key].JSON, &job) != nil {
		return slices.Repeat([]outcome{{doubt: doubtAbout(key)}}, len(pods))
	}
	outcomes, ifKilled := evictJobPods(key, &job, pods, exitTerminated), evictJobPods(key, &job, pods, exitKilled)
	for i := range outcomes {
		if outcomes[i].fails != ifKilled[i].fails {
			outcomes[i] = outcome{doubt: doubtAbout(key) + ", which depends on its exit code"}
		}
	}
	return outcomes
}

// evictJobPods returns the outcome for each Pod if its containers end with the exit code.
func evictJobPods(key ownerKey, job *batchv1.Job, pods []*corev1.Pod, exitCode int32) []outcome {
	if isEnding(job) {
		return slices.Repeat([]outcome{{unreplaced: fmt.Sprintf("%s has ended or is suspended", key)}}, len(pods))
	}
	fail := func(what, why string) outcome {
		return outcome{fails: true, unreplaced: fmt.Sprintf("%s would fail, because %s; wait until the Pod has finished", what, why)}
	}
	outcomes, failures := make([]outcome, len(pods)), job.Status.Failed
	if uncounted := job.Status.UncountedTerminatedPods; uncounted != nil {
		failures += int32(len(uncounted.Failed))
	}
	var jobFailure outcome
	failedIndexes, evictions := countIndexes(job.Status.FailedIndexes), map[*corev1.Pod]int{}
	for i, pod := range pods {
		if pod.DeletionTimestamp != nil && !waitsForFailure(job) {
			outcomes[i].unreplaced = fmt.Sprintf("it is terminating, and %s has already counted it as failed", key)
			continue
		}
		index := fmt.Sprintf("index %s of %s", pod.Annotations[batchv1.JobCompletionIndexAnnotation], key)
		indexFailures, _ := strconv.Atoi(pod.Annotations[batchv1.JobIndexFailureCountAnnotation]) // absent means none
		indexFailures += evictions[pod]
		evictions[pod]++
		switch action, limit := evictionAction(job, pod, exitCode), job.Spec.BackoffLimitPerIndex; {
		case action == batchv1.PodFailurePolicyActionIgnore:
			continue
		case action == batchv1.PodFailurePolicyActionFailJob:
			jobFailure = fail(key.String(), "a FailJob rule of its podFailurePolicy matches an evicted Pod")
		case action == batchv1.PodFailurePolicyActionFailIndex:
			outcomes[i] = fail(index, "a FailIndex rule of its podFailurePolicy matches an evicted Pod")
		case limit != nil && indexFailures >= int(*limit):
			outcomes[i] = fail(index, fmt.Sprintf("the eviction exceeds its backoffLimitPerIndex of %d", *limit))
		}
		if outcomes[i].fails {
			failedIndexes++
		}
		if limit := job.Spec.MaxFailedIndexes; limit != nil && failedIndexes > int(*limit) {
			jobFailure = fail(key.String(), fmt.Sprintf("the eviction exceeds its maxFailedIndexes of %d", *limit))
		}
		if failures++; failures > backoffLimit(job) {
			jobFailure = fail(key.String(), fmt.Sprintf("evicted Pods count as failed and would exceed its backoffLimit of %d", backoffLimit(job)))
		}
	}
	for i := range outcomes {
		switch {
		case jobFailure.fails && (outcomes[i].unreplaced == "" || outcomes[i].fails && job.Spec.MaxFailedIndexes != nil):
			outcomes[i] = jobFailure
		case outcomes[i].unreplaced == "" && job.Spec.Completions == nil && job.Status.Succeeded > 0:
			outcomes[i].unreplaced = fmt.Sprintf("%s is a work queue, and creates no more Pods now that one has succeeded; the Pod's present work is lost", key)
		}
	}
	return outcomes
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

// FailsByRepeating returns the Pods whose Job survives their first eviction but not a later one. moves
// lists every eviction of a plan in order, so a Pod that moves twice is in it twice.
func (p *Predictor) FailsByRepeating(moves []Unreplaced) (failing []Unreplaced) {
	byName, jobs := map[string]*corev1.Pod{}, map[ownerKey][]*corev1.Pod{}
	for _, pod := range p.evicted {
		if key, _ := controllerKey(pod); key.GroupKind == jobKind {
			byName[client.ObjectKeyFromObject(pod).String()], jobs[key] = pod, append(jobs[key], pod)
		}
	}
	moved, failed := map[string]bool{}, map[ownerKey]bool{}
	for _, move := range moves {
		pod, again := byName[move.Pod], moved[move.Pod]
		if moved[move.Pod] = true; pod == nil || !again {
			continue
		}
		key, _ := controllerKey(pod)
		jobs[key] = append(jobs[key], pod)
		if last := p.owners.jobOutcomes(key, jobs[key])[len(jobs[key])-1]; last.fails && !failed[key] {
			failed[key], move.Fails, move.Why = true, true, "its replacement is evicted again, and "+last.unreplaced
			failing = append(failing, move)
		}
	}
	return failing
}

// isEnding reports whether a Job creates no more Pods, whatever happens to those that it has.
func isEnding(job *batchv1.Job) bool {
	return job.DeletionTimestamp != nil || job.Spec.Suspend != nil && *job.Spec.Suspend ||
		slices.ContainsFunc(job.Status.Conditions, func(c batchv1.JobCondition) bool {
			return c.Status == corev1.ConditionTrue &&
				slices.Contains([]batchv1.JobConditionType{batchv1.JobComplete, batchv1.JobFailed, batchv1.JobFailureTarget, batchv1.JobSuccessCriteriaMet}, c.Type)
		})
}

// waitsForFailure reports whether a Job counts and replaces a terminating Pod only after it has ended.
func waitsForFailure(job *batchv1.Job) bool {
	if policy := job.Spec.PodReplacementPolicy; policy != nil {
		return *policy == batchv1.Failed
	}
	return job.Spec.PodFailurePolicy != nil
}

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

func matchesExitCode(rule *batchv1.PodFailurePolicyOnExitCodesRequirement, pod *corev1.Pod, exitCode int32) bool {
	if rule == nil {
		return false
	}
	finished := func(c corev1.Container) bool { return c.Name == *rule.ContainerName && c.RestartPolicy == nil }
	if rule.ContainerName != nil && slices.ContainsFunc(pod.Spec.InitContainers, finished) {
		return false
	}
	return slices.Contains(rule.Values, exitCode) == (rule.Operator == batchv1.PodFailurePolicyOnExitCodesOpIn)
}
