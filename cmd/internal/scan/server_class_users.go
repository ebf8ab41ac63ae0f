package scan

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// CountClassUsers counts the unfinished Pods that have a class, and their workloads. With an error,
// the counts are lower bounds. It does not find a workload without Pods, because by default the server
// may not list workloads.
func (r *ServerScanner) CountClassUsers(ctx context.Context, class string) (workloads, pods int, err error) {
	if !r.Synced() {
		return 0, 0, errUnsynced
	}

	// A Pod that has the class only as the cluster's default can be replaced without it, so it must not count.
	// Evaluate the Pods in a copy of the State in which the class is not the default.
	forked := r.State.Fork()
	if stored, ok := state.Object[*v1alpha1.AffinityClass](forked, state.AffinityClass, types.NamespacedName{Name: class}); ok {
		unmarked := stored.DeepCopy()
		delete(unmarked.Annotations, policy.IsDefaultClassAnnotation)
		if err := forked.Set(state.AffinityClass, unmarked); err != nil {
			return 0, 0, err
		}
	}

	evaluator := r.newEvaluator(forked)
	scanner := NewScanner(forked, evaluator.Kinds)
	scanner.inventory.MaxBytes = maxPodBytes
	err = evaluator.Objects().Pods(ctx, metav1.NamespaceAll, func(pod inventory.Pod) error {
		if _, governed := evaluator.ModeOf(pod.Namespace); !governed {
			return nil
		}
		return scanner.inventory.AddPod(pod)
	})
	if err != nil {
		return 0, 0, err
	}

	usage, err := scanner.ClassUsage(ctx, evaluator)
	if err != nil {
		return 0, 0, err
	}
	for _, user := range usage.Users[class] {
		pods += user.Pods
	}
	if usage.Unknown > 0 {
		err = fmt.Errorf("the classes of %d workloads could not be determined", usage.Unknown)
	}
	return len(usage.Users[class]), pods, err
}
