package placement_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// size returns the number of Pods to preview. AFFINITYCLASS_TEST_PODS overrides it.
func size() int {
	if n, err := strconv.Atoi(os.Getenv("AFFINITYCLASS_TEST_PODS")); err == nil {
		return n
	}
	if draws.Long() {
		return 2000
	}
	return 100
}

// maxPlacedPods is the number of placed Pods above which old ones are deleted.
const maxPlacedPods = 40

// refused is the pseudo-verdict for Pods that the webhook denied.
const refused = placement.Verdict("refused")

func TestPreview_PredictsSchedulerChoice(t *testing.T) {
	start := draws.Seed(t)
	d, s := generator{rand.New(rand.NewPCG(start, 0))}, watchState(t)
	counts, score := map[placement.Verdict]int{}, &accuracy{}
	defer score.check(t) // check the Pods placed so far, even if the test stops early
	var placed []*corev1.Pod
	for i := range size() {
		pod := d.pod(i)
		stored, err := dryRunCreate(t, pod)
		seen := preview(t, s, stored)
		if err != nil {
			if counts[refused]++; seen.Verdict != placement.Unsatisfiable {
				t.Errorf("Pod %s is %s, but was denied: %v", pod.Name, seen.Verdict, err)
			}
			continue
		}
		counts[seen.Verdict]++
		node := createAndSchedule(t, pod)
		if node == "" {
			remove(t, pod)
		} else {
			placed = append(placed, pod)
			awaitScheduledPods(t, s, len(placed))
		}
		score.record(t, pod, seen, node)
		if len(placed) > maxPlacedPods {
			at := d.IntN(len(placed))
			remove(t, placed[at])
			placed = slices.Delete(placed, at, at+1)
			awaitScheduledPods(t, s, len(placed))
		}
	}
	t.Logf("%d Pods: %v", size(), counts)
	for _, verdict := range []placement.Verdict{placement.Fits, placement.Unsatisfiable, placement.NoCapacity} {
		if counts[verdict] == 0 {
			t.Errorf("no Pod was called %s: the generated cases do not cover every outcome", verdict)
		}
	}
}

// dryRunCreate returns the Pod as the API server would store it, including the webhook's changes.
// If the webhook denies it, admitted returns the original Pod and the denial.
func dryRunCreate(t *testing.T, pod *corev1.Pod) (*corev1.Pod, error) {
	t.Helper()
	stored := pod.DeepCopy()
	err := api.Create(t.Context(), stored, client.DryRunAll)
	if err != nil && !strings.Contains(err.Error(), "admission webhook") {
		t.Fatalf("create Pod %s, dry run: %v", pod.Name, err)
	}
	return stored, err
}

// createAndSchedule creates a Pod and waits for the scheduler. It returns the Pod's node, or "" if
// the Pod is unschedulable.
func createAndSchedule(t *testing.T, pod *corev1.Pod) string {
	t.Helper()
	if err := api.Create(t.Context(), pod); err != nil {
		t.Fatalf("create Pod %s: %v", pod.Name, err)
	}
	harness.Eventually(t, func() error {
		err := api.Get(t.Context(), client.ObjectKeyFromObject(pod), pod)
		tried := slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == corev1.PodScheduled })
		if err == nil && !tried {
			err = fmt.Errorf("the scheduler has not tried Pod %s", pod.Name)
		}
		return err
	})
	return pod.Spec.NodeName
}

func remove(t *testing.T, pod *corev1.Pod) {
	t.Helper()
	if err := api.Delete(t.Context(), pod, client.GracePeriodSeconds(0)); err != nil {
		t.Fatalf("delete Pod %s: %v", pod.Name, err)
	}
}
