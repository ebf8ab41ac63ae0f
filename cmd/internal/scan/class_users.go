package scan

import (
	"cmp"
	"context"
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file finds the workloads and Pods that use each AffinityClass.

// ClassUser is a workload whose Pods or templates have a class.
type ClassUser struct {
	Object inventory.Object `json:"object"`
	Pods   int              `json:"pods"` // its unfinished Pods that have the class

	Readable inventory.Object `json:"-"` // as from WorkloadRecord.Readable
}

// ClassUsage describes how the governed namespaces use each class.
type ClassUsage struct {
	Users      map[string][]ClassUser       // by class
	Preferred  map[string]*PreferredDefault // the Pods that only prefer each class
	Preferring map[string][]ClassUser       // the workloads that prefer each class, and are not among its Users
	Unknown    int                          // the workloads whose classes could not be determined

	cluster   *inventory.Cluster
	workloads []*admit.Workload
}

// ClassUsage runs only the admit stage of a scan, and fails only if ctx ends.
func (sc *Scanner) ClassUsage(ctx context.Context, evaluator *evaluate.Evaluator) (*ClassUsage, error) {
	admitted, err := admit.Run(ctx, evaluator.WithScenario(sc.scenario(evaluator)), sc.inventory)
	if err != nil {
		return nil, err
	}
	return countClassUsage(admitted, ""), nil
}

// ClassUsage is like the method of the Scanner, for a scan that has already run. It covers one namespace, or with "" all.
func (s *Scan) ClassUsage(namespace string) *ClassUsage {
	return countClassUsage(s.admitted, namespace)
}

func countClassUsage(admitted *admit.Admission, namespace string) *ClassUsage {
	isCovered := func(o inventory.Object) bool { return namespace == "" || o.Namespace == namespace }

	usage := &ClassUsage{Users: map[string][]ClassUser{}, Preferred: map[string]*PreferredDefault{}, Preferring: map[string][]ClassUser{}, cluster: admitted.Cluster}
	for _, w := range admitted.Workloads {
		// Skip a workload only if its namespace is known to be ungoverned. One whose Namespace was not read counts.
		effect := admit.Ungoverned(admitted.Cluster, w.Object.Namespace)
		if !isCovered(w.Object) || effect != nil && effect.Verdict == review.NotGoverned {
			continue
		}

		usage.workloads = append(usage.workloads, w)
		pods := countPodsByClass(w)
		for _, class := range w.Classes {
			usage.Users[class] = append(usage.Users[class], ClassUser{Object: w.Object, Pods: pods[class], Readable: readableObject(w)})
		}

		var preferred *PreferredDefault
		for _, it := range w.Items {
			preferred = preferred.plus(countPreferredDefault(admitted.Cluster, it))
		}
		if preferred != nil {
			class := preferred.Class
			if !slices.Contains(w.Classes, class) {
				usage.Preferring[class] = append(usage.Preferring[class], ClassUser{Object: w.Object, Pods: preferred.Pods, Readable: readableObject(w)})
			}
			if preferred.Pods > 0 {
				usage.Preferred[class] = usage.Preferred[class].plus(preferred)
			}
		}

		if slices.ContainsFunc(w.Items, hasUnknownClass) {
			usage.Unknown++
		}
	}
	return usage
}

// ByHand returns the workloads that select the nodes of a class by hand, sorted by namespace and name. It is never nil.
func (u *ClassUsage) ByHand(class string) []advise.ByHand {
	found := []advise.ByHand{}
	for _, w := range u.workloads {
		for _, h := range advise.FindByHand(u.cluster, w) {
			if h.Class == class {
				h.Readable = readableObject(w)
				found = append(found, h)
			}
		}
	}
	slices.SortStableFunc(found, func(a, b advise.ByHand) int {
		return cmp.Or(cmp.Compare(a.Object.Namespace, b.Object.Namespace), cmp.Compare(a.Object.Name, b.Object.Name))
	})
	return found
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
