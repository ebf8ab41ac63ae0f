package surge_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

// Each Job's Pods are evicted, and the Job controller must do what "affinityctl drain" predicted.
func TestDrain_PredictsFailingJobs(t *testing.T) {
	const evicted = "onPodConditions: [{type: DisruptionTarget}]"
	jobs := map[string]struct {
		spec  string
		pods  int
		fails bool
	}{
		"no-retry":      {"backoffLimit: 0", 1, true},
		"one-retry":     {"backoffLimit: 1", 1, false},
		"two-evictions": {"backoffLimit: 1, parallelism: 2", 2, true},
		"ignores":       {"backoffLimit: 0, podFailurePolicy: {rules: [{action: Ignore, " + evicted + "}]}", 1, false},
		"fail-rule":     {"podFailurePolicy: {rules: [{action: FailJob, " + evicted + "}]}", 1, true},
		"exit-rule":     {"podFailurePolicy: {rules: [{action: FailJob, onExitCodes: {operator: NotIn, values: [1]}}, {action: Ignore, " + evicted + "}]}", 1, true},
		"index":         {"completionMode: Indexed, completions: 1, backoffLimitPerIndex: 0", 1, true},
		"index-retry":   {"completionMode: Indexed, completions: 1, backoffLimitPerIndex: 1", 1, false},
	}
	// KWOK would complete a Job's Pod at once, so the test acts as the kubelet of this node.
	const node = "jobs-1"
	create(t, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: node}})
	defer program(t, "kubectl", nil, "delete", "node", node)
	podsOf := func(name string) []corev1.Pod { return pods(t, client.MatchingLabels{batchv1.JobNameLabel: name}) }
	for name, tt := range jobs {
		job := &batchv1.Job{}
		text := fmt.Sprintf("{metadata: {name: %s, namespace: %s}, spec: {%s, template: {spec: {nodeName: %s, restartPolicy: Never,"+
			" tolerations: [{operator: Exists, effect: NoExecute}], containers: [{name: main, image: example.com/app:1}]}}}}", name, space, tt.spec, node)
		if err := yaml.UnmarshalStrict([]byte(text), job); err != nil {
			t.Fatal(err)
		}
		create(t, job)
		defer func() {
			program(t, "kubectl", nil, "delete", "-n", space, "job/"+name)
			program(t, "kubectl", nil, "delete", "-n", space, "pods", "-l", batchv1.JobNameLabel+"="+name, "--force", "--wait=false")
		}()
		harness.Holds(t, "Job "+name+" has its Pods", func() bool { return len(podsOf(name)) == tt.pods })
	}

	var said struct {
		Blockers []struct{ Pod, Reason string }
	}
	if err := json.Unmarshal(program(t, "affinityctl", nil, "drain", node, "--require-absorb=false", "-o", "json"), &said); err != nil {
		t.Fatal(err)
	}
	old := map[string]bool{}
	for name, tt := range jobs {
		for _, pod := range podsOf(name) {
			if predicted := slices.Contains(said.Blockers, struct{ Pod, Reason string }{space + "/" + pod.Name, "NotReplaced"}); predicted != tt.fails {
				t.Errorf("Job %s is predicted to fail: %v, want %v", name, predicted, tt.fails)
			}
			old[pod.Name] = true
			evict(t, &pod)
			terminate(t, &pod)
		}
	}
	for name, tt := range jobs {
		harness.Eventually(t, func() error {
			var job batchv1.Job
			if err := api.Get(t.Context(), client.ObjectKey{Namespace: space, Name: name}, &job); err != nil {
				return err
			}
			failed := slices.ContainsFunc(job.Status.Conditions, func(c batchv1.JobCondition) bool { return c.Type == batchv1.JobFailureTarget })
			replaced := slices.ContainsFunc(podsOf(name), func(pod corev1.Pod) bool { return !old[pod.Name] })
			if failed != tt.fails || !failed && !replaced {
				return fmt.Errorf("Job %s: failed %v, replaced its Pod %v", name, failed, replaced)
			}
			return nil
		})
	}
}

// terminate reports that the container of an evicted Pod has ended on SIGTERM, as a kubelet would.
func terminate(t *testing.T, pod *corev1.Pod) {
	t.Helper()
	before := pod.DeepCopy()
	pod.Status.Phase = corev1.PodFailed
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "main", State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 143}}}}
	if err := api.Status().Patch(t.Context(), pod, client.MergeFrom(before)); client.IgnoreNotFound(err) != nil {
		t.Fatal(err)
	}
}
