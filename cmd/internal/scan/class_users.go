package scan

import (
	"context"
	"slices"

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

// ClassUsage returns the users of each class in the governed namespaces, the Pods that only prefer each class, and the
// number of workloads whose classes could not be determined. It runs only the admit stage of a scan, and fails only if
// ctx ends.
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
