package scan

import (
	"context"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file finds the workloads and Pods that use each AffinityClass.

// ClassUser is a workload whose Pods or templates have a class.
type ClassUser struct {
	Object inventory.Object `json:"object"`
	Pods   int              `json:"pods"` // its unfinished Pods that have the class
}

// ClassUsers returns the users of each class in the governed namespaces, and the number of workloads
// whose classes could not be determined. It runs only the admit stage of a scan, and fails only if
// ctx ends.
func (sc *Scanner) ClassUsers(ctx context.Context, evaluator *evaluate.Evaluator) (users map[string][]ClassUser, unknown int, err error) {
	users, _, unknown, err = sc.ClassUsage(ctx, evaluator)
	return users, unknown, err
}

// ClassUsage is like ClassUsers, but also counts the Pods that only prefer each class.
func (sc *Scanner) ClassUsage(ctx context.Context, evaluator *evaluate.Evaluator) (users map[string][]ClassUser, preferred map[string]*PreferredDefault, unknown int, err error) {
	admitted, err := admit.Run(ctx, evaluator.WithScenario(sc.scenario(evaluator)), sc.inventory)
	if err != nil {
		return nil, nil, 0, err
	}
	users, preferred, unknown = countClassUsage(admitted, "")
	return users, preferred, unknown, nil
}

// ClassUsage is like the method of the Scanner, for a scan that has already run. It covers one namespace, or with "" all.
func (s *Scan) ClassUsage(namespace string) (users map[string][]ClassUser, preferred map[string]*PreferredDefault, unknown int) {
	return countClassUsage(s.admitted, namespace)
}

func countClassUsage(admitted *admit.Admission, namespace string) (users map[string][]ClassUser, preferred map[string]*PreferredDefault, unknown int) {
	isCovered := func(o inventory.Object) bool { return namespace == "" || o.Namespace == namespace }

	users = map[string][]ClassUser{}
	for _, w := range admitted.Workloads {
		// Skip a workload only if its namespace is known to be ungoverned. One whose Namespace was not read counts.
		effect := admit.Ungoverned(admitted.Cluster, w.Object.Namespace)
		if !isCovered(w.Object) || effect != nil && effect.Verdict == review.NotGoverned {
			continue
		}

		pods := countPodsByClass(w)
		for _, class := range w.Classes {
			users[class] = append(users[class], ClassUser{Object: w.Object, Pods: pods[class]})
		}
		if slices.ContainsFunc(w.Items, hasUnknownClass) {
			unknown++
		}
	}

	preferred = map[string]*PreferredDefault{}
	for _, it := range admitted.Items {
		if counts := countPreferredDefault(admitted.Cluster, it); counts != nil && it.IsPod() && isCovered(it.Object) {
			preferred[counts.Class] = preferred[counts.Class].plus(counts)
		}
	}
	return users, preferred, unknown
}

func countPodsByClass(w *admit.Workload) map[string]int {
	pods := map[string]int{}
	for _, it := range w.Pods() {
		for _, class := range it.Facts().Classes {
			pods[class]++
		}
	}
	return pods
}

// hasUnknownClass reports whether the review of a Pod or template failed before it found a class.
func hasUnknownClass(it *admit.Item) bool {
	v := it.Review.Verdict
	failed := v.Kind == review.Unknown || v.Facts.Err != nil
	return failed && len(v.Facts.Classes) == 0
}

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

	users, unknown, err := scanner.ClassUsers(ctx, evaluator)
	if err != nil {
		return 0, 0, err
	}
	for _, user := range users[class] {
		pods += user.Pods
	}
	if unknown > 0 {
		err = fmt.Errorf("the classes of %d workloads could not be determined", unknown)
	}
	return len(users[class]), pods, err
}
